using Synod.Paxos;
using Synod.Paxos.Transactions;
using static Synod.Explorer.Transactions.TransactionRegisters;

namespace Synod.Explorer.Transactions;

/// <summary>
/// Coordinators, recoveries and a read over a few registers. A coordinator that crashes is one that takes no further
/// step. A node's own copy of a register can be old or not chosen, so a recovery can find the intent of any Lock that
/// was ever sent.
/// </summary>
public sealed class TransactionWorld : IWorld
{
    // A coordinator acts.
    private const int Deliver = 0;
    private const int TimeOut = 1;
    private const int DeliverLate = 2;

    // A recovering node acts.
    private const int Find = 3;
    private const int Recover = 4;
    private const int RecoverWithLateAnswer = 5;
    private const int HearLate = 6;
    private const int RecoveryTimesOut = 7;

    private const int ReadAttempt = 8;

    private readonly TransactionWorldOptions _options;
    private readonly TransactionRegisters _registers;
    private readonly TransactionCoordinator[] _coordinators;
    private readonly RecoveringNode[] _nodes;
    private readonly RegisterReader? _reader;

    /// <summary>
    /// By transaction and register: the step on its way, one that has timed out, and whether a Lock was ever sent.
    /// </summary>
    private readonly (StepKind Sent, StepKind Late, bool MayBeSeen)[,] _steps;
    private (byte Timeouts, byte Recoveries) _counts;

    /// <summary>Creates the world.</summary>
    public TransactionWorld(TransactionWorldOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        (_options, _registers) = (options, new TransactionRegisters(options));
        _coordinators = new TransactionCoordinator[options.Transactions.Length];
        _nodes = [.. Enumerable.Range(0, options.RecoveringNodes).Select(_ => new RecoveringNode(_registers, options))];
        _reader = options.Read is { } read ? new RegisterReader(_registers, read - 'a', options.Mistake) : null;
        _steps = new (StepKind, StepKind, bool)[_coordinators.Length, _registers.Count];
        Lanes = [.. Transactions.Select(static t => $"t{t + 1}"),
            .. _nodes.Select((_, n) => _nodes.Length == 1 ? "r" : $"r{n + 1}"), .. _registers.Names];
        Reset(0);
    }

    /// <summary>What must hold in every state.</summary>
    public static IReadOnlyList<Property<TransactionWorld>> Safety { get; } =
    [
        Property.Always<TransactionWorld>("all writes or none", static world => world.Transactions.All(world.IsAtomic)),
        Property.Always<TransactionWorld>("the answer is true", static world => world.Transactions.All(t =>
            world.OutcomeOf(t) != (world.HasCommitted(t) ? TransactionOutcome.Aborted : TransactionOutcome.Committed))),
        Property.Always<TransactionWorld>(
            "one order in all registers", static world => world.Transactions.All(world.IsOrdered)),
        Property.Always<TransactionWorld>("no deadlock", static world => world.Transactions.All(t =>
            Enumerable.Repeat(0, world._coordinators.Length).Aggregate(
                (int?)t, (at, _) => world.AwaitedBy(at)) is null)),
        Property.Always<TransactionWorld>("a read is current", static world => world._reader is not { IsWrong: true }),
    ];

    /// <inheritdoc/>
    public IReadOnlyList<string> Lanes { get; }

    /// <summary>Whether no register has an intent or a commit record.</summary>
    public bool IsClean => Array.TrueForAll(_registers.States, static state => state.IsEmpty);

    private IEnumerable<int> Transactions => Enumerable.Range(0, _coordinators.Length);

    /// <summary>Whether the Commit of a transaction has happened.</summary>
    public bool HasCommitted(int transaction) => _registers.HasCommitted(transaction);

    /// <summary>What the coordinator of a transaction knows.</summary>
    public TransactionOutcome OutcomeOf(int transaction) => _coordinators[transaction].Outcome;

    /// <inheritdoc/>
    public void Reset(int initial)
    {
        _registers.Reset();
        _reader?.Reset();
        Array.ForEach(_nodes, static node => node.Reset());
        Array.Clear(_steps);
        _counts = default;
        foreach (var t in Transactions)
        {
            _coordinators[t] = new TransactionCoordinator(_registers.Keys[t].Length);
            Send(t);
        }
    }

    /// <inheritdoc/>
    public void Write(StateWriter writer)
    {
        ArgumentNullException.ThrowIfNull(writer);
        _registers.Write(writer);
        _reader?.Write(writer);
        Array.ForEach(_coordinators, coordinator => coordinator.WriteState(writer));
        Array.ForEach(_nodes, node => node.Write(writer));
        foreach (var (sent, late, mayBeSeen) in _steps)
        {
            writer.WriteByte((byte)(((int)sent << 4) | ((int)late << 1) | (mayBeSeen ? 1 : 0)));
        }
        writer.WriteByte(_counts.Timeouts);
        writer.WriteByte(_counts.Recoveries);
    }

    /// <inheritdoc/>
    public void Read(ref StateReader reader)
    {
        _registers.Read(ref reader);
        _reader?.Read(ref reader);
        foreach (var coordinator in _coordinators)
        {
            coordinator.ReadState(ref reader);
        }
        foreach (var node in _nodes)
        {
            node.Read(ref reader);
        }
        for (var i = 0; i < _steps.Length; i++)
        {
            var bits = reader.ReadByte();
            _steps[i / _registers.Count, i % _registers.Count] =
                ((StepKind)(bits >> 4), (StepKind)((bits >> 1) & 7), (bits & 1) != 0);
        }
        _counts = (reader.ReadByte(), reader.ReadByte());
    }

    /// <inheritdoc/>
    public void ListActions(ActionList actions)
    {
        ArgumentNullException.ThrowIfNull(actions);
        var mayTimeOut = _counts.Timeouts < _options.TimeoutsMax;
        Add(ReadAttempt, 0, 0, 0, _reader is { HasEnded: false });
        for (var t = 0; t < _coordinators.Length; t++)
        {
            foreach (var r in _registers.Used[t])
            {
                var (sent, late, mayBeSeen) = _steps[t, r];
                var waits = _coordinators[t].Phase == CoordinatorPhase.Waiting
                    && _registers.States[r].Obstacle is not null;
                Add(Deliver, 0, t, r, sent != 0 && !waits);
                Add(TimeOut, 0, t, r, sent != 0 && late == 0 && mayTimeOut);
                Add(DeliverLate, 0, t, r, late != 0);
                for (var n = 0; n < _nodes.Length; n++)
                {
                    var (node, isOwn) = (_nodes[n], _nodes[n].Transaction == t);
                    var (isSent, isAnswered) = (isOwn && node.SentTo(r) != 0, isOwn && node.HasReplyFrom(r));
                    Add(Find, n, t, r,
                        mayBeSeen && (isOwn || (node.Transaction < 0 && _counts.Recoveries < _options.RecoveriesMax)));
                    Add(Recover, n, t, r, isSent);
                    Add(RecoverWithLateAnswer, n, t, r, isSent && mayTimeOut);
                    Add(HearLate, n, t, r, isAnswered);
                    Add(RecoveryTimesOut, n, t, r, (isSent && mayTimeOut) || isAnswered);
                }
            }
        }

        void Add(int kind, int n, int t, int r, bool isPossible)
        {
            if (isPossible)
            {
                actions.Add(ActionOf(kind, n, t, r));
            }
        }
    }

    /// <inheritdoc/>
    public bool Apply(WorldAction action)
    {
        var (t, r, node) = (action.Process, (int)(action.Argument & 0xFF), _nodes[action.Argument >> 8]);
        var (sent, late, _) = _steps[t, r];
        var isFault = action.Kind is TimeOut or RecoverWithLateAnswer
            || (action.Kind == RecoveryTimesOut && !node.HasReplyFrom(r));
        _counts.Timeouts += (byte)(isFault ? 1 : 0);
        switch (action.Kind)
        {
            case Deliver or TimeOut:
                var answer = action.Kind == Deliver ? _registers.Step(sent, t, r) : StepAnswer.Unknown;
                (_steps[t, r].Sent, _steps[t, r].Late) = (0, action.Kind == TimeOut ? sent : late);
                _coordinators[t].Take(Array.IndexOf(_registers.Used[t], r), answer, hasStaged: !_options.StagesLater);
                Send(t);
                break;
            case DeliverLate:
                _steps[t, r].Late = 0;
                _registers.Step(late, t, r);
                break;
            case Find:
                _counts.Recoveries += (byte)(node.Transaction < 0 ? 1 : 0);
                node.Find(t, r);
                break;
            case Recover:
                node.Step(r);
                node.Hear(r);
                break;
            case RecoverWithLateAnswer:
                node.Step(r);
                break;
            case HearLate:
                node.Hear(r);
                break;
            case RecoveryTimesOut:
                node.TimeOut(r);
                break;
            default:
                _reader!.Attempt();
                break;
        }
        _reader?.Observe();
        return true;
    }

    /// <inheritdoc/>
    public WorldEvent Describe(WorldAction action)
    {
        var (t, r, n) = (action.Process, (int)(action.Argument & 0xFF), (int)(action.Argument >> 8));
        var (node, first, name) = (_coordinators.Length + n, _coordinators.Length + _nodes.Length, _registers.Names[r]);
        return action.Kind switch
        {
            Deliver => Receives(_steps[t, r].Sent, t),
            TimeOut => new($"no answer to its {_steps[t, r].Sent} of {name}", t, EventMark.Loses),
            DeliverLate => Receives(_steps[t, r].Late, t),
            Find => new(
                $"finds {Lanes[t]} in {name}" + (_nodes[n].Transaction < 0 ? ", and begins to end it" : " too"), node),
            Recover => Receives(_nodes[n].SentTo(r), node),
            RecoverWithLateAnswer => Receives(_nodes[n].SentTo(r), node, "; the answer is late"),
            HearLate => new($"gets the late answer of {name}", node, EventMark.Receives, first + r),
            RecoveryTimesOut => new($"no answer of {name}", node, EventMark.Loses),
            _ => new("a client reads", first + _reader!.Register),
        };

        WorldEvent Receives(StepKind kind, int from, string remark = "") =>
            new(_registers.Describe(kind, t, r) + remark, first + r, EventMark.Receives, from);
    }

    /// <summary>The action in which a register takes the step of a coordinator.</summary>
    internal static WorldAction Delivery(int transaction, char register) =>
        ActionOf(Deliver, 0, transaction, register - 'a');

    /// <summary>The action in which a recovery begins at a register, or in which the register takes its step.</summary>
    internal static WorldAction Recovery(int transaction, char register, bool begins = false) =>
        ActionOf(begins ? Find : Recover, 0, transaction, register - 'a');

    /// <summary>The memory of a process, for a reader.</summary>
    internal string StateOf(int lane)
    {
        if (lane < _coordinators.Length)
        {
            return HasCommitted(lane) ? "has committed"
                : OutcomeOf(lane) == TransactionOutcome.Aborted ? "has aborted" : "has not committed";
        }
        var r = lane - _coordinators.Length - _nodes.Length;
        if (r < 0)
        {
            return _nodes[lane - _coordinators.Length].Transaction is >= 0 and var t ? $"ends {Lanes[t]}" : "idle";
        }
        var state = _registers.States[r];
        return (_registers.Contents[r] == 0 ? "old value" : "new value") + (state.Intent is null ? "" : ", locked")
            + (state.Records.IsEmpty ? "" : ", commit record");
    }

    internal string DescribeChosen() => "Chosen: " + string.Join(", ", _registers.Names.Select(
        (name, r) => $"{(_registers.Contents[r] == 0 ? "old" : "new")} value in {name}"));

    private static WorldAction ActionOf(int kind, int n, int t, int r) => new(kind, t, (ulong)((n << 8) | r));

    private void Send(int t)
    {
        var coordinator = _coordinators[t];
        while (coordinator.TryNext(out var kind, out var register))
        {
            ref var step = ref _steps[t, _registers.Used[t][register]];
            (step.Sent, step.MayBeSeen) = (kind, true);
        }
        if (coordinator.Phase == CoordinatorPhase.Locked)
        {
            for (var register = 0; _options.StagesLater && register < _registers.Keys[t].Length; register++)
            {
                coordinator.Stage(register);
            }
            coordinator.StageLists(_options.HasLists ? 1 : 0);
            coordinator.Decide(commits: true);
            Send(t);
        }
    }

    /// <summary>A write that is not applied yet needs its intent, and the record and list that name it.</summary>
    internal bool IsAtomic(int t)
    {
        var (states, used, id) = (_registers.States, _registers.Used[t], IdOf(t));
        return _registers.Keys[t].All(r => (_registers.Contents[r] & (1 << t)) != 0
            ? HasCommitted(t)
            : !HasCommitted(t) || (states[r].WriteOf(id) is not null && states[used[0]].KeysOf(id) is not null
                && (!_options.HasLists || states[used[^1]].WriteOf(id) is not null)));
    }

    private bool IsOrdered(int t) => !HasCommitted(t) || Transactions.All(other => _registers.Keys[t]
        .Intersect(_registers.Keys[other]).Select(r => _registers.FoundBy(t, r) & (1 << other)).Distinct().Count() < 2);

    /// <summary>The transaction for whose intent a coordinator waits, or null.</summary>
    private int? AwaitedBy(int? waiter) => waiter is { } t && _coordinators[t].Phase == CoordinatorPhase.Waiting
        ? (int?)_registers.States[_registers.Keys[t].First(r => _steps[t, r].Sent != 0)].Intent?.Transaction.Round - 1
        : null;
}
