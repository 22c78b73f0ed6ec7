using Synod.Paxos;
using Synod.Paxos.Registers;

namespace Synod.Explorer.Horizons;

/// <summary>
/// The ballots of a <see cref="HorizonWorld"/>, one for each round. The first two are on their way from the start: a
/// value, and its deletion. The third makes any change. What a fourth would see is judged in every state.
/// </summary>
internal sealed class HorizonProposals(HorizonVoter[] voters, HorizonBug bug)
{
    public const int LastRound = 3;

    public static readonly Value Tombstone = Value.FromText("");

    private readonly HorizonProposal[] _all = new HorizonProposal[LastRound + 1];

    internal enum Change : byte
    {
        WriteBack,
        Append,
        Delete,
    }

    /// <summary>Every value up to this round is dead, because a change of members has rewritten the live one.</summary>
    public ulong CommonHorizon { get; set; }

    public HorizonProposal this[int round] => _all[round];

    public static Ballot BallotOf(int round) => new((ulong)round, new NodeId(1), 1);

    public void Reset()
    {
        Array.Clear(_all);
        _all[1] = new() { Stage = ProposalStage.Sent, Value = Value.FromText("a") };
        _all[2] = new() { Stage = ProposalStage.Sent, Value = Tombstone };
        CommonHorizon = 0;
    }

    public bool IsChosen(int round) =>
        _all[round] is { Stage: ProposalStage.Sent or ProposalStage.Outdated, Value: not null, Voters.Count: >= 2 };

    /// <summary>Whether a client of a round may see a value: the last chosen one, or a later proposal.</summary>
    public bool MaySee(int round, Value seen)
    {
        for (var earlier = round - 1; earlier > 0; earlier--)
        {
            if (_all[earlier] is { Stage: not ProposalStage.Conditional } proposal && proposal.Value == seen)
            {
                return true;
            }
            if (IsChosen(earlier))
            {
                return false;
            }
        }
        return seen == Tombstone;
    }

    /// <summary>The value of the last chosen round.</summary>
    public Value Current()
    {
        var round = LastRound;
        while (round > 0 && !IsChosen(round))
        {
            round--;
        }
        return _all[round].Value ?? Tombstone;
    }

    /// <summary>What a higher ballot would see if two voters promised it now.</summary>
    public Value SeenBy(int one, int other) => SeenAt(
        Ballot.Max(voters[one].Accepted, voters[other].Accepted), Math.Max(HorizonOf(one), HorizonOf(other)));

    public bool TryPromiseFirst(int round, int place)
    {
        if (!TryPromise(round, place, out var accepted, out var horizon))
        {
            return false;
        }
        _all[round] = new()
        {
            Stage = ProposalStage.Preparing,
            Voters = MemberSet.Empty.With(place),
            Basis = accepted,
            Horizon = horizon,
        };
        return true;
    }

    /// <summary>The second promise completes phase 1, so the value leaves.</summary>
    public bool TryPromiseSecond(int round, int place, Change change)
    {
        if (!TryPromise(round, place, out var accepted, out var horizon))
        {
            return false;
        }
        var first = _all[round];
        var seen = SeenAt(Ballot.Max(first.Basis, accepted), Math.Max(first.Horizon, horizon));
        _all[round] = new() { Stage = ProposalStage.Sent, Seen = seen, Value = Apply(change, seen) };
        return true;
    }

    public void SendConditionally(int round, Change change) => _all[round] = _all[round] with
    {
        Stage = ProposalStage.Conditional,
        Value = Apply(change, SeenAt(_all[round].Basis, _all[round].Horizon)),
    };

    public bool TryAccept(int round, int place)
    {
        var (proposal, voter) = (_all[round], voters[place]);
        var accept = new Accept(BallotOf(round), proposal.Value!.Value, Ballot.None);
        var next = voter.State;
        Reply reply;
        if (proposal.Stage == ProposalStage.Conditional)
        {
            var horizon = bug == HorizonBug.ConditionIgnoresHorizon ? 0 : Math.Max(voter.Horizon, CommonHorizon);
            if (HorizonRule.RefusesBasis(proposal.Basis, voter.Accepted, horizon))
            {
                return false;
            }
            reply = next.Step(default, new ConditionalAccept(accept, proposal.Basis), out next);
            var seen = SeenAt(proposal.Basis, proposal.Horizon);
            proposal = new() { Stage = ProposalStage.Sent, Seen = seen, Value = proposal.Value };
        }
        else
        {
            reply = next.Step(default, accept, out next);
        }
        if (reply.Kind != ReplyKind.Accepted)
        {
            return false;
        }
        voters[place] = voter with { Held = next };
        _all[round] = proposal with { Voters = proposal.Voters.With(place) };
        return true;
    }

    /// <summary>The members change. A ballot that has not left yet has no effect.</summary>
    public void Outdate()
    {
        for (var round = 1; round <= LastRound; round++)
        {
            _all[round] = _all[round].Stage switch
            {
                ProposalStage.Unused => default,
                ProposalStage.Sent => _all[round] with { Stage = ProposalStage.Outdated },
                _ => new() { Stage = ProposalStage.Outdated },
            };
        }
    }

    public void Write(StateWriter writer)
    {
        writer.WriteNumber(CommonHorizon);
        for (var round = 1; round <= LastRound; round++)
        {
            _all[round].Write(writer);
        }
    }

    public void Read(ref StateReader reader)
    {
        CommonHorizon = reader.ReadNumber();
        for (var round = 1; round <= LastRound; round++)
        {
            _all[round] = HorizonProposal.Read(ref reader);
        }
    }

    private static Value Apply(Change change, Value seen) => change switch
    {
        Change.Append => Value.FromText($"{seen}b"),
        Change.Delete => Tombstone,
        _ => seen,
    };

    private bool TryPromise(int round, int place, out Ballot accepted, out ulong horizon)
    {
        var voter = voters[place];
        var reply = voter.State.Step(default, new Prepare(BallotOf(round)), out var next);
        accepted = reply.AcceptedBallot;
        horizon = HorizonOf(place);
        voters[place] = voter with { Held = next };
        return reply.Kind == ReplyKind.Promise;
    }

    private ulong HorizonOf(int place) => bug switch
    {
        HorizonBug.ProposerIgnoresHorizon => 0,
        HorizonBug.HolderAddsItsHorizon => voters[place].Horizon,
        _ => HorizonRule.OfPromise(voters[place].Accepted, voters[place].Horizon),
    };

    private Value SeenAt(Ballot highest, ulong horizon) =>
        highest.IsNone || HorizonRule.IsDead(highest, Math.Max(horizon, CommonHorizon))
            ? Tombstone
            : _all[highest.Round].Value!.Value;
}
