using Synod.Paxos;
using Synod.Registers.Requests;

namespace Synod.Registers.Tests.Cluster;

/// <summary>A transaction with the same change for each key, which remembers how it ended.</summary>
internal sealed class TestChanges(string change, params string[] keys) : ChangesRequest(
    [.. keys.Select(static key => Value.FromText(key).Bytes)], [.. keys.Select(_ => Value.FromText(change).Bytes)])
{
    public RegisterFailure? Failure { get; private set; }

    public bool HasEnded { get; private set; }

    public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> outcomes, bool hasCommitted) => HasEnded = true;

    public override void Fail(RegisterFailure failure) => (Failure, HasEnded) = (failure, true);
}
