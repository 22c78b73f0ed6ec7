using System.Buffers;
using Synod.Engine;
using Synod.Engine.LeaderQueries;
using Synod.KeyValue.Commands;
using Synod.Paxos;

namespace Synod.KeyValue.Leases;

/// <summary>
/// Keeps the deadlines of all leases while this node leads. It answers renewals from memory, and proposes the end of
/// expired leases. It runs on the apply actor.
/// </summary>
/// <remarks>
/// A new leader first proposes <see cref="CommandKind.LeaseLeader"/>, and manages the leases only after this command is
/// applied. By then it has applied all commands of earlier leaders, and expiries that they propose later have no
/// effect. After a query arrives, the leader waits until a quorum has confirmed its ballot. So no other leader had
/// replaced it when the query arrived. Every later leader therefore starts its schedule after the renewal, and gives
/// the lease at least as much time as its holder was told.
/// </remarks>
internal sealed class LeaseKeeper(IServiceHost host)
{
    private static readonly TimeSpan TurnEvery = SilenceClock.TurnEvery;

    private readonly SilenceClock _clock = new(host);
    private readonly List<long> _ended = [];
    private readonly List<LeaseTimeLeft> _checkpoints = [];
    private readonly LeaseClock _leaseClock = new();
    private (Ballot Leader, bool HasInherited) _term;
    private TurnSilence _turn;
    private Ballot _proposedFor;
    private Ballot _keepsFor;
    private OrderedStore? _store;
    private int _openCommands;

    /// <summary>See <see cref="SilenceClock.Advance"/>.</summary>
    public void Advance(Instant now, OrderedStore store) =>
        store.LeaseSchedule.Advance(_leaseClock.Pass(_turn.Advance(_clock, now, store.LeaseLeader)));

    /// <summary>Runs one turn.</summary>
    /// <returns>When the next turn is due.</returns>
    public Instant Turn(Instant now, OrderedStore store)
    {
        _turn.EndTurn();
        var leader = host.LeaderBallot;
        _term = _term.Leader == leader ? _term : (leader, store.LeaseCount > 0);
        if (leader.IsNone || store.LeaseCount == 0)
        {
            return store.LeaseCount == 0 ? Instant.Never : now + TurnEvery; // A follower counts too.
        }
        if (!Keeps(store))
        {
            if (store.LeaseLeader == leader)
            {
                store.LeaseSchedule.Restart();
                if (_term.HasInherited)
                {
                    store.LeaseSchedule.RecordSoon(all: true);
                }
                _clock.BeginTerm();
                (_keepsFor, _store, _openCommands) = (leader, store, 0);
                return now;
            }
            if (_proposedFor != leader)
            {
                var writer = Begin(out var command);
                writer.LeaseLeader(leader);
                Propose(leader, command);
                _proposedFor = leader;
            }
            return now + TurnEvery;
        }
        if (_openCommands == 0 && _clock.TakeRecordDue(store.LeaseCount))
        {
            store.LeaseSchedule.RecordSoon(all: false);
        }
        ProposeDue(leader, store.LeaseSchedule);
        return NextTurn(now, store.LeaseSchedule);
    }

    /// <summary>Notes that a command of this leader was applied, so that it can propose the next ones.</summary>
    public void LeaderCommandApplied() => _openCommands = Math.Max(0, _openCommands - 1);

    /// <summary>Answers a query about leases. The caller has confirmed that this node leads.</summary>
    public ReadOnlyMemory<byte> Answer(
        ReadOnlyMemory<byte> question, OrderedStore store, Predicate<long>? isPending = null)
    {
        if (!LeaseMessages.TryReadQuestion(question, out var ids, out var renews))
        {
            return default; // The sender refuses an empty answer, and retries until its request times out.
        }
        var answers = new LeaseAnswer[ids.Length];
        for (var i = 0; i < answers.Length; i++)
        {
            answers[i] = isPending?.Invoke(ids[i]) == true
                ? new LeaseAnswer(LeaseState.Pending, 0, 0) : AnswerFor(store, ids[i], renews);
        }
        return LeaseMessages.WriteAnswers(store.CurrentRevision, answers);
    }

    /// <summary>Whether this node is the leader and its clock determines when leases expire.</summary>
    private bool Keeps(OrderedStore store) =>
        !_keepsFor.IsNone && _keepsFor == host.LeaderBallot && _store == store && store.LeaseLeader == _keepsFor;

    private LeaseAnswer AnswerFor(OrderedStore store, long id, bool renews)
    {
        if (!Keeps(store))
        {
            return store.TryGetLease(id, out var lease)
                ? new LeaseAnswer(LeaseState.Pending, lease.TtlSeconds, 0)
                : default;
        }
        return renews ? store.LeaseSchedule.Renew(id) : store.LeaseSchedule.Find(id);
    }

    private void ProposeDue(Ballot leader, LeaseSchedule schedule)
    {
        if (_openCommands > 0 || schedule.NextDue > schedule.Now)
        {
            return;
        }
        _ended.Clear();
        _checkpoints.Clear();
        schedule.TakeDue(_ended, _checkpoints);
        if (_ended.Count > 0)
        {
            var writer = Begin(out var command);
            writer.LeaseExpire(leader, host.AppliedUpTo, _ended);
            Propose(leader, command);
        }
        if (_checkpoints.Count > 0)
        {
            var writer = Begin(out var command);
            writer.LeaseCheckpoint(leader, host.AppliedUpTo, _checkpoints);
            Propose(leader, command);
        }
    }

    private Instant NextTurn(Instant now, LeaseSchedule schedule)
    {
        var next = now + TurnEvery;
        if (_openCommands > 0 || schedule.NextDue >= schedule.Now + (ulong)TurnEvery.TotalMicroseconds)
        {
            return next;
        }
        var left = schedule.NextDue > schedule.Now ? schedule.NextDue - schedule.Now : 0;
        return now + TimeSpan.FromMicroseconds(left + 1);
    }

    private static CommandWriter Begin(out ArrayBufferWriter<byte> command)
    {
        command = new ArrayBufferWriter<byte>();
        var writer = new CommandWriter(command);
        writer.Begin();
        return writer;
    }

    private void Propose(Ballot leader, ArrayBufferWriter<byte> command)
    {
        _openCommands++;
        // At most two commands of this leader are open, and the queue has space for more.
        Check.That(host.TryProposeAsLeader(leader, command.WrittenMemory));
    }
}
