using Synod.Contracts;
using Synod.Paxos;
using Synod.Registers.Core;
using Synod.Registers.Queues;

namespace Synod.Registers.Membership;

/// <summary>
/// Decides which node runs the rescan: the preferred one, or another one if that makes no progress. Two nodes that run
/// it at once are slow, but safe.
/// </summary>
internal sealed class RescanDuty(RegisterContext context)
{
    private Instant? _firstSurveyAt;
    private Instant? _peerAdvancedAt;
    private (NodeId Node, byte[] Key) _peerPosition = (NodeId.None, []);

    private ulong Hash => SplitMix64.Mix(context.Configuration.Number);

    private NodeId Preferred => context.Members.Voters.Where(context.Peers.Answers)
        .DefaultIfEmpty(context.Self).MaxBy(RankOf);

    /// <summary>
    /// Whether this node should run the rescan. A node whose disk stalls still sends messages, but writes nothing. The
    /// others take over one after the other, so that their ballots do not compete.
    /// </summary>
    public bool IsOwn()
    {
        if (Preferred == context.Self)
        {
            return true;
        }
        _peerAdvancedAt ??= context.Now;
        var ownDelay = context.Options.ForwardPatienceMax * context.Configuration.PlaceOf(context.Self);
        return context.Now - _peerAdvancedAt.Value > context.Options.RequestTimeout + ownDelay;
    }

    public bool YieldsTo(NodeId peer) => Preferred != context.Self && RankOf(peer).CompareTo(RankOf(context.Self)) > 0;

    /// <returns>False if the peer had already come so far.</returns>
    public bool TryNoteProgress(NodeId peer, ReadOnlySpan<byte> key)
    {
        if (peer == _peerPosition.Node && key.SequenceCompareTo(_peerPosition.Key) <= 0)
        {
            return false;
        }
        _peerPosition = (peer, key.ToArray());
        _peerAdvancedAt = context.Now;
        return true;
    }

    /// <summary>
    /// A node that has lost its disk is connected, but never runs the rescan. Another one must do it. The silence
    /// counts from the first survey, because a sound node can adopt the configuration later than this one.
    /// </summary>
    public void SkipSilentNode()
    {
        _firstSurveyAt ??= context.Now;
        if (context.IsChanging && Preferred != context.Self
            && context.Now - _firstSurveyAt.Value > context.Options.ForwardPatienceMax
            && context.Now - context.Peers.HeardAt(Preferred) > context.Options.ForwardPatienceMax)
        {
            context.Peers.MarkSilent(Preferred);
        }
    }

    /// <summary>An old voter comes first, because it can send its registers in pages.</summary>
    private (bool WasVoter, ulong Weight) RankOf(NodeId node) =>
        (context.WasVoter(node), KeyOwners.WeightOf(node, Hash));
}
