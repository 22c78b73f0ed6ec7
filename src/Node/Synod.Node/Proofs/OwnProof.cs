using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Engine.Proofs;
using Synod.Node.Stores;
using Synod.Node.Strength;
using Synod.Paxos;

namespace Synod.Node.Proofs;

/// <summary>Answers the questions for this member's proof, by probing its stores and the links to it.</summary>
internal sealed class OwnProof(StoreContext context, HostedStores stores)
{
    private static readonly PeerLane[] s_lanes = [PeerLane.Data, PeerLane.Bulk];

    private readonly ProofLinks _links = context.Links.Proofs;
    private readonly NodeId _self = context.Keys.Node.Status.Self;

    /// <summary>All questions of one asker have the same number, and different peers.</summary>
    private readonly List<OpenQuestion> _questions = [];

    /// <summary>Only listed members get probes, and their numbers are limited.</summary>
    private readonly SortedList<NodeId, LinkProbes> _lanes = [];
    private readonly List<Probe> _open = [];

    /// <summary>
    /// A slow thread of the links would otherwise pass for a long distance. Each step of a write waits for it on two
    /// members, so it has half the time.
    /// </summary>
    private readonly Probe _linksTurn = new(context.Links.AwaitTurnAsync);

    /// <param name="Paced">The probes of the data lane and of the bulk lane.</param>
    /// <param name="Control">It follows that of the data lane, so that a wrong MTU blocks no heartbeat.</param>
    private sealed record LinkProbes(Probe[] Paced, Probe Control);

    private sealed record OpenQuestion(NodeId Asker, ulong Number, List<NodeId> Peers, List<Probe> Probes)
    {
        /// <summary>A probe leaves this list for good. Otherwise other questions could prolong this one.</summary>
        public List<Probe> Awaited { get; } = [.. Probes];
    }

    public bool IsBusy => _questions.Count > 0 || _open.Count > 0;

    public void Take(Instant now, NodeId asker, ProofQuestion question)
    {
        var peers = question.Members
            .Where(peer => peer != _self && context.Board.List?.Find(peer) is not null).ToList();
        _questions.RemoveAll(open => open.Asker == asker && open.Number != question.Number);
        // The earlier question of a round stays. Otherwise a peer that comes and goes would postpone the answer.
        if (_questions.Exists(open => open.Asker == asker && open.Peers.SequenceEqual(peers)))
        {
            return;
        }
        List<Probe> probes =
        [
            .. stores.All.SelectMany(static store => store.Probes).Select(static each => each.Probe),
            .. peers.Select(ProbesOf).SelectMany(static link => link.Paced.Append(link.Control)),
            _linksTurn,
        ];
        foreach (var probe in probes.Where(static probe => !probe.IsOpen))
        {
            probe.Want(now);
            _open.Add(probe);
        }
        _questions.Add(new OpenQuestion(asker, question.Number, peers, probes));
    }

    public void Turn(Instant now)
    {
        _open.ForEach(probe => probe.Turn(now));
        _open.RemoveAll(static probe => !probe.IsOpen);
        foreach (var question in _questions.ToList())
        {
            question.Awaited.RemoveAll(probe => !probe.DelaysAnswer(now));
            if (question.Awaited.Count == 0)
            {
                _questions.Remove(question);
                _links.Send(question.Asker, new ProofAnswer(question.Number, ProofFor(question)));
            }
        }
    }

    private Probe[] LanesFrom(NodeId peer) => ProbesOf(peer).Paced;

    private LinkProbes ProbesOf(NodeId peer)
    {
        if (!_lanes.TryGetValue(peer, out var probes))
        {
            var paced = Array.ConvertAll(s_lanes, lane => NewProbe(peer, lane));
            probes = new LinkProbes(paced, NewProbe(peer, PeerLane.Control, follows: paced[0]));
            _lanes[peer] = probes;
        }
        return probes;
    }

    private Probe NewProbe(NodeId peer, PeerLane lane, Probe? follows = null) =>
        new(() => _links.ProbeAsync(peer, lane))
        {
            Follows = follows,
            LostAfter = () => Proof.StepTimeMax + context.Links.Peers.DelayOf(peer, lane).Queued,
        };

    private Proof ProofFor(OpenQuestion question)
    {
        var quickMax = context.Board.List is { ContentCopies: not 0 }
            ? Proof.QuickStepWithLedgerMax
            : Proof.QuickStepMax;
        var links = question.Peers.ConvertAll(peer => new LinkProof(peer, Of(peer))
        {
            IsSlow = LanesFrom(peer).Any(probe => IsSlow(probe, RoundTripTo(peer))) || HasSlowControl(peer)
                || (IsProved(_linksTurn) && _linksTurn.Duration > quickMax / 2),
        });
        var farthest = question.Peers.Select(RoundTripTo).DefaultIfEmpty().Max();
        return new Proof(_self, [.. stores.Statuses.Select(OfCopy)], links) { MayStop = _links.Standings.MayStop };

        // A store or a peer can have started since the question.
        bool IsProved(Probe probe) => probe.IsProved && question.Probes.Contains(probe);

        // A read needs two round trips, and so does a long message on a connection that was idle.
        bool IsSlow(Probe probe, TimeSpan roundTrip) =>
            IsProved(probe) && probe.Duration > quickMax + (2 * roundTrip);

        // Without room beside the heartbeats, no leader would outlast its election.
        bool HasSlowControl(NodeId peer)
        {
            var (paced, control) = ProbesOf(peer);
            // Far away, the probe that it follows leaves it less time than a quick step may take.
            var hadTime = paced[0].Duration + Proof.QuickStepMax + (2 * RoundTripTo(peer)) < Proof.StepTimeMax;
            return IsProved(control) ? IsSlow(control, RoundTripTo(peer)) : IsProved(paced[0]) && hadTime;
        }

        CopyProof OfCopy(StoreStatus status) => stores.Find(status.Store) is not { } store
            ? new CopyProof(status.Store.Number, status.Condition, ProofStep.Turn)
            : new CopyProof(
                status.Store.Number, status.Condition, store.Probes.FirstOrDefault(each => !IsProved(each.Probe))?.Step,
                store is IStoreShortage { IsDiskFull: true })
            {
                IsSlow = store.Probes.Any(
                    each => IsSlow(each.Probe, each.Step == ProofStep.CatchUp ? farthest : default)),
            };

        LinkResult Of(NodeId peer) => Array.TrueForAll(LanesFrom(peer), IsProved) ? LinkResult.Proved : Explain(peer);
    }

    /// <summary>A lane under load overestimates it, so the lower measurement counts.</summary>
    private TimeSpan RoundTripTo(NodeId peer) => s_lanes.Min(lane => context.Links.Peers.DelayOf(peer, lane).RoundTrip);

    private LinkResult Explain(NodeId peer) =>
        !context.Hears(peer) ? LinkResult.Silent
        : s_lanes.Any(lane => context.Links.Peers.DelayOf(peer, lane).Progress >= Proof.StepTimeMax / 2)
            ? LinkResult.Backlog
        : LinkResult.Blocked;
}
