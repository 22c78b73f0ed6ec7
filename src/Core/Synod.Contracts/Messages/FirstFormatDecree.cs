using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Contracts.Messages;

/// <summary>
/// Reads decrees of data directory format 1. They contain the time since the leader's previous decree, and the sum of
/// these times decided when a lease ended.
/// </summary>
/// <remarks>
/// The bytes of such a decree are the value of a decree of kind <see cref="DecreeKind.FirstFormat"/>. So the time stays
/// in the decree when a new leader proposes it again, and when peers receive it. Otherwise members could disagree about
/// which leases had ended.
/// </remarks>
internal static class FirstFormatDecree
{
    /// <summary>Reads the decree. Returns false if the value is malformed.</summary>
    /// <param name="value">The value of a decree of kind <see cref="DecreeKind.FirstFormat"/>.</param>
    /// <param name="decree">The decree without the time.</param>
    /// <param name="microseconds">The time in the decree.</param>
    public static bool TryRead(in Value value, out Decree decree, out uint microseconds)
    {
        var r = new ByteReader(value.Bytes);
        var kind = (DecreeKind)r.U8();
        microseconds = r.U32();
        decree = new Decree(kind, new Value(r.Bytes()));
        return !r.IsBad && r.IsAtEnd && kind is >= DecreeKind.NoOp and <= DecreeKind.Configuration;
    }
}
