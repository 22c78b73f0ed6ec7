using Google.Protobuf;
using Synod.Paxos;

namespace Synod.Simulator.Locks;

/// <summary>The time in which a client may rely on the lock.</summary>
/// <param name="Lease">The lease of its key.</param>
/// <param name="From">When the client learnt that it has the lock.</param>
/// <param name="Release">The request that releases the lock.</param>
internal sealed record Hold(ClientLease Lease, Instant From, IMessage Release)
{
    /// <summary>The create revision of the key; null if the client has not learnt it.</summary>
    public long? Token { get; set; }

    /// <summary>Whether etcd's mutex holds a key that an earlier attempt has created.</summary>
    public bool HasTakenOver { get; init; }

    public Instant ReleasedAt { get; set; } = Instant.Never;

    public Instant Until => Instant.Min(ReleasedAt, Lease.PromisedUntil);

    public override string ToString() =>
        $"lease {Lease.Id:x} with token {Token} from {From.Nanoseconds / 1_000_000} "
        + $"to {Until.Nanoseconds / 1_000_000} ms, ended by a {Release.Descriptor.Name}";
}
