using Synod.Paxos;
using Synod.Paxos.Registers;
using static Synod.Explorer.Horizons.HorizonProposals;

namespace Synod.Explorer.Horizons;

/// <summary>
/// One register on three voters, with the product's <see cref="HorizonRule"/>. The first two voters can each get a
/// horizon, one tombstone can be removed, and one disk can be lost.
/// </summary>
/// <remarks>
/// A request reaches each voter at any later time, or never. So a crash needs no action of its own: a node that crashes
/// takes no further step of its ballot, pass or removal, and a voter keeps its disk.
/// </remarks>
internal sealed class HorizonWorld : IWorld
{
    private const int Voters = 3;
    private const int VotersWithPass = 2;
    private const int NoVoter = Voters;

    private static readonly Configuration Members = Configuration.OfMajority(Voters);

    private readonly HorizonVoter[] _voters = new HorizonVoter[Voters];
    private readonly Pass[] _passes = new Pass[VotersWithPass];
    private readonly HorizonProposals _proposals;
    private readonly HorizonBug _bug;
    private Removal _removal;

    /// <summary>The voter with a new disk, until the register is written again without it.</summary>
    private int _refilled;
    private bool _hasLostDisk;

    public HorizonWorld(HorizonBug bug = HorizonBug.None)
    {
        _bug = bug;
        _proposals = new HorizonProposals(_voters, bug);
    }

    private enum Step
    {
        PromiseFirst,
        PromiseSecond,
        SendConditionally,
        Accept,
        List,
        EndPass,
        BeginRemoval,
        Report,
        Remove,
        LoseDisk,
        EndRefill,
    }

    public static Property<HorizonWorld>[] Properties =>
    [
        Property.Always<HorizonWorld>("a change sees no deleted value, and misses no chosen one", SeesRightly),
        Property.Always<HorizonWorld>("a read returns the last chosen value", ReadsRightly),
        Property.Sometimes<HorizonWorld>("only the absent voter has the register", static world =>
            world._voters is [{ Accepted.IsNone: true }, { Accepted.IsNone: true }, { Accepted.Round: 1 }]
            && world._proposals.IsChosen(1)),
    ];

    public bool LosesDisks { get; init; }

    public bool SendsConditionally { get; init; }

    public IReadOnlyList<string> Lanes { get; } = ["n1", "n2", "n3"];

    public void Reset(int initial)
    {
        Array.Clear(_voters);
        Array.Clear(_passes);
        _proposals.Reset();
        _removal = default;
        _refilled = NoVoter;
        _hasLostDisk = false;
    }

    public void ListActions(ActionList actions)
    {
        for (var place = 0; place < Voters; place++)
        {
            if (place == _refilled)
            {
                Add(actions, Step.EndRefill, place);
                continue;
            }
            for (var round = 1; round <= LastRound; round++)
            {
                ListSteps(actions, round, place);
            }
            if (_refilled == NoVoter)
            {
                ListStepsOfPass(actions, place);
                ListStepsOfRemoval(actions, place);
            }
            if (LosesDisks && !_hasLostDisk)
            {
                Add(actions, Step.LoseDisk, place);
            }
        }
    }

    public bool Apply(WorldAction action)
    {
        var (place, round, option) = ArgumentsOf(action);
        switch ((Step)action.Kind)
        {
            case Step.PromiseFirst:
                return _proposals.TryPromiseFirst(round, place);
            case Step.PromiseSecond:
                return _proposals.TryPromiseSecond(round, place, (Change)option);
            case Step.SendConditionally:
                _proposals.SendConditionally(round, (Change)option);
                return true;
            case Step.Accept:
                return _proposals.TryAccept(round, place);
            case Step.List:
                List(owner: option, place, (ulong)round);
                return true;
            case Step.EndPass:
                return TryEndPass(place);
            case Step.BeginRemoval:
                return TryBeginRemoval(place);
            case Step.Report:
                _removal = _removal with { Missing = MemberSet.Empty.With(place).ComplementIn(_removal.Missing) };
                return true;
            case Step.Remove:
                return TryRemove(place);
            case Step.LoseDisk:
                LoseDisk(place);
                return true;
            default:
                return TryEndRefill();
        }
    }

    public WorldEvent Describe(WorldAction action)
    {
        var (place, round, option) = ArgumentsOf(action);
        return new WorldEvent(
            (Step)action.Kind switch
            {
                Step.PromiseFirst => $"promises round {round}",
                Step.PromiseSecond => $"promises round {round}, which proposes: {(Change)option}",
                Step.SendConditionally => $"proposes in round {round} with a condition: {(Change)option}",
                Step.Accept => $"accepts \"{_proposals[round].Value}\" in round {round}",
                Step.List => $"promises round {round} in all registers, and lists them for {Lanes[option]}",
                Step.EndPass => $"stores the horizon {_passes[place].Round}",
                Step.BeginRemoval => "begins to remove its tombstone",
                Step.Report => "reports the tombstone",
                Step.Remove => "removes the register",
                Step.LoseDisk => "gets an empty disk",
                _ => "votes again",
            },
            place);
    }

    public void Write(StateWriter writer)
    {
        Array.ForEach(_voters, voter => voter.Write(writer));
        foreach (var (round, listed) in _passes)
        {
            writer.WriteNumber(round);
            writer.Write(listed);
        }
        _proposals.Write(writer);
        writer.Write(_removal.Tombstone);
        writer.Write(_removal.Missing);
        writer.WriteNumber((ulong)_refilled);
        writer.Write(_hasLostDisk);
    }

    public void Read(ref StateReader reader)
    {
        for (var place = 0; place < Voters; place++)
        {
            _voters[place] = HorizonVoter.Read(ref reader);
        }
        for (var place = 0; place < VotersWithPass; place++)
        {
            _passes[place] = new Pass(reader.ReadNumber(), reader.ReadBallot());
        }
        _proposals.Read(ref reader);
        _removal = new Removal(reader.ReadBallot(), reader.ReadMemberSet());
        _refilled = (int)reader.ReadNumber();
        _hasLostDisk = reader.ReadBool();
    }

    private static bool SeesRightly(HorizonWorld world)
    {
        var proposals = world._proposals;
        for (var one = 0; one < Voters; one++)
        {
            var other = (one + 1) % Voters;
            if (one != world._refilled && other != world._refilled
                && !proposals.MaySee(LastRound + 1, proposals.SeenBy(one, other)))
            {
                return false;
            }
        }
        return proposals[LastRound].Seen is not { } seen || proposals.MaySee(LastRound, seen);
    }

    /// <summary>A read asks any two voters, and uses no horizon.</summary>
    private static bool ReadsRightly(HorizonWorld world)
    {
        for (var unasked = 0; unasked < Voters; unasked++)
        {
            var reader = new RegisterReader(Members);
            var progress = ReadProgress.None;
            for (var place = 0; place < Voters; place++)
            {
                if (place != unasked && place != world._refilled)
                {
                    progress = reader.Step(world._voters[place].State.Report(Members.Voters[place]));
                }
            }
            if (progress == ReadProgress.Known && (reader.Value ?? Tombstone) != world._proposals.Current())
            {
                return false;
            }
        }
        return true;
    }

    private static void Add(ActionList actions, Step step, int place, int round = 0, int option = 0) =>
        actions.Add(new WorldAction((int)step, place, ((ulong)option << 8) | (uint)round));

    private static (int Place, int Round, int Option) ArgumentsOf(WorldAction action) =>
        (action.Process, (byte)action.Argument, (int)(action.Argument >> 8));

    private void ListSteps(ActionList actions, int round, int place)
    {
        var proposal = _proposals[round];
        var hasAnswered = proposal.Voters.Contains(place);
        switch (proposal.Stage)
        {
            case ProposalStage.Unused:
                Add(actions, Step.PromiseFirst, place, round);
                break;
            case ProposalStage.Preparing when !hasAnswered || (SendsConditionally && _refilled == NoVoter):
                for (var change = Change.WriteBack; change <= Change.Delete; change++)
                {
                    Add(actions, hasAnswered ? Step.SendConditionally : Step.PromiseSecond, place, round, (int)change);
                }
                break;
            case ProposalStage.Conditional when !hasAnswered:
            case ProposalStage.Sent:
                Add(actions, Step.Accept, place, round);
                break;
        }
    }

    private void ListStepsOfPass(ActionList actions, int place)
    {
        for (var owner = 0; owner < VotersWithPass; owner++)
        {
            if (owner == place && _passes[owner].Round > 0)
            {
                Add(actions, Step.EndPass, place);
            }
            else if (owner != place && _passes[owner].Round == 0 && _voters[owner].Horizon == 0)
            {
                Add(actions, Step.List, place, LastRound - 1, owner);
                Add(actions, Step.List, place, LastRound, owner);
            }
        }
    }

    private void ListStepsOfRemoval(ActionList actions, int place)
    {
        if (_removal.Tombstone.IsNone)
        {
            if (place == 0 && _voters[place].Held.AcceptedValue == Tombstone)
            {
                Add(actions, Step.BeginRemoval, place);
            }
        }
        else if (_removal.Missing.Count == 0)
        {
            Add(actions, Step.Remove, place);
        }
        else if (_removal.Missing.Contains(place) && _voters[place].Accepted == _removal.Tombstone)
        {
            Add(actions, Step.Report, place);
        }
    }

    private void PromiseAll(int place, ulong round) =>
        _voters[place] = _voters[place] with { Floor = _voters[place].Floor.AtLeast(round) };

    private void List(int owner, int peer, ulong round)
    {
        PromiseAll(owner, round);
        PromiseAll(peer, _bug == HorizonBug.PassAsksForNoPromise ? 0 : round);
        _passes[owner] = new Pass(round, _voters[peer].Accepted);
    }

    private bool TryEndPass(int place)
    {
        var (pass, voter) = (_passes[place], _voters[place]);
        if (HorizonRule.MustFetch(voter.Accepted, pass.Listed, isNeeded: true) && _bug != HorizonBug.PassFetchesNothing)
        {
            return false; // A later ballot brings the register.
        }
        _voters[place] = voter with { Horizon = pass.Round };
        _passes[place] = default;
        return true;
    }

    /// <summary>A removal that asks all voters needs no horizon, and has a world of its own.</summary>
    private bool TryBeginRemoval(int place)
    {
        var tombstone = _voters[place].Accepted;
        var covering = MemberSet.Empty;
        for (var each = 0; each < VotersWithPass; each++)
        {
            if (HorizonRule.Covers(_voters[each].Horizon, tombstone) || _bug == HorizonBug.RemovalNeedsNoHorizon)
            {
                covering = covering.With(each);
            }
        }
        if (HorizonRule.SkippedBeside(Members, covering) is not { } skipped)
        {
            return false;
        }
        _removal = new Removal(tombstone, skipped.With(place).ComplementIn(MemberSet.First(Voters)));
        return true;
    }

    private bool TryRemove(int place)
    {
        var voter = _voters[place];
        if (!voter.Floor.TryCollect(voter.State, new Collect(_removal.Tombstone, Floor: 0), out var floor))
        {
            return false;
        }
        _voters[place] = voter with { Held = default, Floor = floor };
        return true;
    }

    private void LoseDisk(int place)
    {
        _voters[place] = default;
        _proposals.Outdate();
        Array.Clear(_passes);
        _removal = default;
        _refilled = _bug == HorizonBug.NewDiskVotesAtOnce ? NoVoter : place;
        _hasLostDisk = true;
    }

    /// <summary>The change ends when the other two voters lack the register, or have chosen it again.</summary>
    private bool TryEndRefill()
    {
        var isWritten = Enumerable.Range(1, LastRound)
            .Any(round => _proposals[round].Stage == ProposalStage.Sent && _proposals.IsChosen(round));
        if (!isWritten && !Array.TrueForAll(_voters, static voter => voter.Accepted.IsNone))
        {
            return false;
        }
        _proposals.CommonHorizon = _voters.Max(static voter => voter.Horizon);
        PromiseAll(_refilled, _proposals.CommonHorizon); // It takes the highest floor, which is at least so high.
        _refilled = NoVoter;
        return true;
    }

    /// <param name="Round">The horizon that the pass establishes; 0 if none runs.</param>
    /// <param name="Listed">What a peer had accepted when it promised the round.</param>
    private readonly record struct Pass(ulong Round, Ballot Listed);

    /// <param name="Tombstone">None if no removal has begun.</param>
    /// <param name="Missing">The voters that have yet to report the tombstone.</param>
    private readonly record struct Removal(Ballot Tombstone, MemberSet Missing);
}
