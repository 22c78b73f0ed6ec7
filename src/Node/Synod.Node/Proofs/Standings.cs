using System.Collections.Concurrent;
using Synod.Engine.Proofs;
using Synod.Paxos;

namespace Synod.Node.Proofs;

/// <summary>The <see cref="Standing"/> of this node and of its connected peers. Any thread may use it.</summary>
internal sealed class Standings(NodeId self)
{
    private readonly ConcurrentDictionary<NodeId, Standing> _known = new();
    private volatile bool _mayStop;
    private int _drains;

    /// <inheritdoc cref="IProofSource.Drains"/>
    public int Drains => Volatile.Read(ref _drains);

    /// <inheritdoc cref="Proof.MayStop"/>
    public bool MayStop
    {
        get => _mayStop;
        set => _mayStop = value;
    }

    /// <summary>Null while this node has had only the default, which its peers assume.</summary>
    public StandingNotice? Notice => _known.TryGetValue(self, out var own) ? new StandingNotice(own) : null;

    public Standing Of(NodeId member) => _known.GetValueOrDefault(member);

    public void Set(NodeId member, Standing standing)
    {
        if (standing != Of(member))
        {
            _known[member] = standing;
        }
    }

    public void CountDrain() => Interlocked.Increment(ref _drains);

    public void Forget(NodeId peer) => _known.TryRemove(peer, out _);
}
