using Synod.Contracts.Frames;
using Synod.Paxos;

namespace Synod.Transport.Handshakes;

/// <summary>
/// The members that this node has just removed. Such a member calls until it has learned of its removal, which is no
/// error of the settings. One thread updates them, and any thread may ask.
/// </summary>
internal sealed class RemovedPeers(TimeProvider clock)
{
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);

    /// <summary>None of these peers is a member, and none appears twice. The array is never changed.</summary>
    private volatile Removal[] _removals = [];

    /// <summary>Takes the peers before and after a change of members.</summary>
    public void Update(IEnumerable<NodeId> before, IEnumerable<NodeId> after)
    {
        var now = clock.GetTimestamp();
        Removal[] removals =
        [
            .. _removals.Where(IsRecent).ExceptBy(after, static removal => removal.Peer),
            .. before.Except(after).Select(peer => new Removal(peer, now)),
        ];
        Check.That(removals.DistinctBy(static removal => removal.Peer).Count() == removals.Length);
        _removals = removals;
    }

    /// <summary>Whether a removal is the cause. Then send no refusal, because both nodes would log an error.</summary>
    public bool Explain(HandshakeRefusal refusal, Hello hello) => refusal.Kind == RefusalKind.UnknownNode
        && Array.Exists(_removals, removal => removal.Peer == new NodeId(hello.From) && IsRecent(removal));

    private bool IsRecent(Removal removal) => clock.GetElapsedTime(removal.At) < Grace;

    private readonly record struct Removal(NodeId Peer, long At);
}
