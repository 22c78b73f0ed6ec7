using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Core;
using Synod.Engine.DiskSpace;
using Synod.Engine.Log;
using Synod.Engine.Requests;
using Synod.Paxos;
using Synod.Paxos.Multi;

namespace Synod.Engine.LeaderQueries;

/// <summary>
/// Sends questions to the leader and delivers the answers. It also proposes the commands that the
/// <see cref="StateMachineService"/> of a leading node has ready. It runs on the core actor.
/// </summary>
internal sealed class LeaderQueryExchange(
    NodeContext node, LogHost host, DiskSpaceExchange disks, ReadBatcher reads, ulong firstNumber)
{
    /// <summary>The most questions in progress. Further ones wait in the mailbox.</summary>
    public const int PendingMax = 1024;

    /// <summary>
    /// After so many election timeouts without a leader, questions fail, so that their clients try another node.
    /// </summary>
    private const int LeaderlessElectionTimeouts = 3;

    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan ProposeAgainAfter = TimeSpan.FromMilliseconds(100);

    /// <summary>No member restarts within this time.</summary>
    private static readonly TimeSpan CountArrivalsEvery = TimeSpan.FromMilliseconds(10);

    private sealed class Pending(LeaderQuery query, ulong number, Instant since)
    {
        public LeaderQuery Query { get; } = query;

        public ulong Number { get; } = number;

        public Instant Since { get; } = since;

        /// <summary>When each attempt was sent. On a long link, an earlier one gets the answer.</summary>
        public List<Instant> SentAt { get; } = [];

        public Ballot SentUnder { get; set; }
    }

    private readonly NodeOptions _options = node.Options;
    private readonly LeadershipState _leadership = node.Leadership;
    private readonly List<Pending> _pending = []; // In the order of their numbers, so the oldest is first.
    private readonly ByteWriter _packet = new(256);
    private readonly ByteBlocks _blocks = new();
    private readonly HashSet<NodeId> _keepingUp = [];
    private ulong _number = firstNumber;
    private Instant _countAt;
    private LeaderCommand _command;
    private Instant _leaderSeenAt;

    /// <summary>Whether another question may be taken.</summary>
    public bool HasRoom => _pending.Count < PendingMax;

    /// <summary>Takes a client's question.</summary>
    public void Add(LeaderQuery query, Instant now)
    {
        if (query.Question.Length > LeaderQuery.BytesMax)
        {
            query.Fail(Failure.LimitExceeded);
            return;
        }
        _pending.Add(new Pending(query, ++_number, now));
    }

    /// <summary>One turn.</summary>
    /// <returns>When the next turn is due.</returns>
    public Instant Turn(Instant now)
    {
        CountArrivals(now);
        var next = ProposeCommands(now);
        while (_leadership.Replies.TryTake(out var answered))
        {
            Deliver(now, answered.To, answered.Reply);
        }
        var leader = host.LeaderBallot;
        var hop = host.WayToLeader;
        _leaderSeenAt = hop != NodeId.None ? now : _leaderSeenAt;
        foreach (var pending in _pending)
        {
            if (hop != NodeId.None
                && (pending.SentAt is not [.., var last] || pending.SentUnder != leader || now - last >= AskAgainAfter))
            {
                Ask(now, pending, leader, hop);
            }
        }
        return _pending.Count > 0 ? Instant.Min(next, now + LookEvery) : next;
    }

    /// <summary>
    /// Fails questions that have waited too long. If no leader was known for several election timeouts, all questions
    /// fail.
    /// </summary>
    public void Expire(Instant now)
    {
        _leaderSeenAt = _leaderSeenAt == default ? now : _leaderSeenAt;
        var isLeaderless = now - _leaderSeenAt >= _options.Replica.ElectionTimeout * LeaderlessElectionTimeouts;
        while (_pending.Count > 0 && (isLeaderless || now - _pending[0].Since >= _options.RequestTimeout))
        {
            var query = _pending[0].Query;
            _pending.RemoveAt(0);
            query.Fail(Failure.NoLeader);
        }
    }

    /// <summary>The node stops.</summary>
    public void Stop()
    {
        while (_pending.Count > 0)
        {
            var query = _pending[^1].Query;
            _pending.RemoveAt(_pending.Count - 1);
            query.Fail(Failure.NotServing);
        }
    }

    /// <summary>Takes a packet of a peer.</summary>
    /// <returns>False if it is malformed.</returns>
    public bool Take(Instant now, NodeId from, ReadOnlyMemory<byte> packet)
    {
        if (!LeaderQueryPacket.TryRead(packet, _options.ClusterId, out var id, out var isReply, out var bytes))
        {
            return false;
        }
        if (isReply)
        {
            // A reply is relayed at most once, to the node that asked through this one.
            if (id.Asker == _options.Self || id.Asker != from)
            {
                Deliver(now, id.Asker, new LeaderReply(id, bytes));
            }
        }
        else if (host.IsLeading)
        {
            Serve(now, id, from, bytes);
        }
        else if (id.Asker == from && host.Leader is var leader && leader != NodeId.None && leader != from)
        {
            node.Peers.TrySend(leader, PeerLane.Control, packet.Span);
        }
        return true;
    }

    private void CountArrivals(Instant now)
    {
        if (!host.IsLeading || now < _countAt)
        {
            return;
        }
        _countAt = now + CountArrivalsEvery;
        var members = host.Configuration.Members;
        for (var i = 0; i < members.Count; i++)
        {
            if (!host.KeepsUp(members[i]))
            {
                _keepingUp.Remove(members[i]);
            }
            else if (_keepingUp.Add(members[i]))
            {
                _leadership.Arrivals++;
            }
        }
    }

    private void Ask(Instant now, Pending pending, Ballot leader, NodeId hop)
    {
        pending.SentAt.Add(now);
        pending.SentUnder = leader;
        var id = new LeaderQuestionId(_options.Self, pending.Number, (uint)pending.SentAt.Count);
        if (hop == _options.Self)
        {
            Serve(now, id, _options.Self, pending.Query.Question);
        }
        else
        {
            Send(hop, id, isReply: false, pending.Query.Question);
        }
    }

    private void Serve(Instant now, in LeaderQuestionId id, NodeId via, ReadOnlyMemory<byte> question)
    {
        if (reads.Count < _options.WaitingReadsMax) // Otherwise the asker sends the question again.
        {
            reads.Add(new LeaderQuestion(node.Service, _leadership, id, via, host.LeaderBallot, question), now);
        }
    }

    private void Deliver(Instant now, NodeId to, LeaderReply reply)
    {
        if (to != _options.Self)
        {
            Send(to, reply.Id, isReply: true, reply.Answer);
            return;
        }
        var at = _pending.FindIndex(pending => pending.Number == reply.Id.Number);
        if (at < 0 || reply.Id.Attempt == 0 || reply.Id.Attempt > _pending[at].SentAt.Count)
        {
            return;
        }
        var answered = _pending[at];
        if (answered.Query.TryAnswer(reply.Answer, now - answered.SentAt[(int)reply.Id.Attempt - 1]))
        {
            _pending.RemoveAt(at);
        }
    }

    private void Send(NodeId to, in LeaderQuestionId id, bool isReply, ReadOnlyMemory<byte> bytes)
    {
        _packet.Clear();
        LeaderQueryPacket.Write(_packet, _options.ClusterId, id, isReply, bytes);
        node.Peers.TrySend(to, PeerLane.Control, _packet.Span);
    }

    /// <summary>
    /// Proposes the service's commands in order, as long as this node leads under the ballot for which they were made.
    /// </summary>
    private Instant ProposeCommands(Instant now)
    {
        while (!_command.Leader.IsNone || _leadership.Commands.TryTake(out _command))
        {
            if (host.IsLeading && host.LeaderBallot == _command.Leader)
            {
                // These commands free space, so they are proposed even if the disk of this node is full. They wait if
                // the other members cannot choose a decree without this node. Otherwise the proposal would not be
                // chosen, this node would lose the leadership, and reads would fail on all nodes.
                if (!host.CanTakeInput || (host.NoSpace is not null && !disks.CanOthersChoose(host.Configuration)))
                {
                    return now + ProposeAgainAfter;
                }
                var envelope = new CommandEnvelope(EnvelopeKind.Leader, 0, 0, 0);
                var proposal = host.Propose(now, new Value(envelope.Wrap(_command.Bytes.Span, _blocks)));
                if (proposal == Proposal.Full)
                {
                    return now + ProposeAgainAfter;
                }
                // While it proposes, the replica can detect that a decree of a later leader was chosen. It then no
                // longer leads.
                Check.That(proposal is Proposal.Taken or Proposal.NotLeading);
            }
            _command = default;
        }
        return Instant.Never;
    }
}
