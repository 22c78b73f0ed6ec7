using Synod.Contracts;
using Synod.Contracts.Messages;
using Synod.Engine.Log;
using Synod.Engine.Requests;
using Synod.Engine.Snapshots;
using Synod.Paxos;
using Synod.Paxos.Multi;
using Synod.Storage.Values;

namespace Synod.Engine.Apply;

/// <summary>The effect of one decree.</summary>
/// <param name="Kind">Which kind of decree it was.</param>
/// <param name="Envelope">Its envelope, if it had one.</param>
/// <param name="Outcome">The outcome of the command. Null if it did not run, or if no client of this node waits and the
/// command belongs to no client session.</param>
/// <param name="Session">The id of the session, if the decree opened one; otherwise 0.</param>
internal readonly record struct AppliedDecree(
    AppliedKind Kind, CommandEnvelope Envelope, Outcome? Outcome, ulong Session);

internal enum AppliedKind
{
    Nothing,
    Skipped,
    Ran,
    SessionOpened,
    LeaderCommandRan,
    OutcomeForgotten,
    ClientSessionRefused,

    /// <summary>The command needs <see cref="ReplicatedState.Awaited"/>. Its decree must be applied again.</summary>
    Interrupted,
}

/// <summary>
/// Everything that one replica has built from its log: the sessions and the state machine. It is deterministic.
/// </summary>
/// <param name="group">The group that the log belongs to.</param>
/// <param name="machine">The state machine. It is empty, or it has loaded the state that it keeps on disk.</param>
internal sealed class ReplicatedState(uint group, IStateMachine machine)
{
    /// <summary>
    /// The state machine has already stored the effects of all slots up to here, so they are not applied again.
    /// </summary>
    private Slot _durableUpTo = machine.DurableUpTo;

    private readonly List<StateCopy> _copies = [];

    /// <summary>A command that the sessions count as run, although it has had no effect yet.</summary>
    private (Call Call, byte[] Command, DamagedValue Value)? _interrupted;

    /// <summary>How to run a command, and the client session that keeps its outcome.</summary>
    private readonly record struct Call(
        AppliedKind Kind, CommandEnvelope Envelope, bool WantsOutcome, ClientSession? Client = null,
        ulong Sequence = 0);

    /// <summary>The group that the log belongs to.</summary>
    public uint Group => group;

    /// <summary>The last slot applied.</summary>
    public Slot AppliedUpTo { get; private set; }

    /// <summary>The sessions.</summary>
    public SessionTable Sessions { get; private set; } = new();

    /// <summary>The state machine. Another one takes its place when a snapshot is installed.</summary>
    public IStateMachine Machine { get; private set; } = machine;

    /// <summary>
    /// Whether the state machine is ahead of <see cref="AppliedUpTo"/>. This happens after a restart, if the state
    /// machine has stored effects of commands that the journal does not show as chosen, and to a peer that gets a copy
    /// of that state. Until the log has caught up, the state does not match any slot that was applied.
    /// </summary>
    internal bool IsAhead => AppliedUpTo < _durableUpTo;

    /// <summary>The last slot whose effects the state machine has.</summary>
    internal Slot MachineUpTo => Slot.Max(AppliedUpTo, _durableUpTo);

    /// <summary>
    /// The sum of the times in all decrees so far, in microseconds. Only decrees of data directory format 1 contain a
    /// time. Null as soon as a decree of a later format was applied.
    /// </summary>
    internal ulong? DecreeTime { get; private set; }

    /// <summary>The state machine, if its own files take the place of periodic snapshots; otherwise null.</summary>
    internal IStoredStateMachine? Stored => Machine is IStoredStateMachine { IsStored: true } stored ? stored : null;

    /// <summary>The state machine, if it moves values into files; otherwise null.</summary>
    internal IFiledStateMachine? Filed => Machine is IFiledStateMachine { WantsFiles: true } filed ? filed : null;

    /// <summary>The damaged value without which the next decree cannot be applied, or null.</summary>
    internal DamagedValue? Awaited => _interrupted?.Value;

    /// <summary>
    /// Whether a snapshot can hold the current state. New snapshots cannot store a <see cref="DecreeTime"/>. That value
    /// becomes null with the first decree of a later format.
    /// </summary>
    internal bool FitsIntoSnapshot => !IsAhead && FitsIntoCopyForPeer;

    /// <summary>A state that is ahead fits too, because its log may not catch up before that peer can vote.</summary>
    internal bool FitsIntoCopyForPeer => DecreeTime is null && _interrupted is null;

    /// <summary>
    /// The configuration after the last applied slot. Only its members can open a session, or all nodes if it is null.
    /// Otherwise a faulty peer could open so many sessions that they do not fit into a snapshot.
    /// </summary>
    internal Configuration? Configuration
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>
    /// Called after a snapshot was installed, also during recovery. Only the simulator and tests use it.
    /// </summary>
    public Action<Slot>? OnInstalled { get; set; }

    /// <summary>
    /// Called before each decree is applied, also during recovery. Only the simulator and tests use it.
    /// </summary>
    public Action<LearnedDecree>? OnApplied { get; set; }

    /// <summary>The service that is called before each command is applied. Null during recovery.</summary>
    internal StateMachineService? Service { get; set; }

    /// <summary>Opens a cursor over the state as it is now.</summary>
    internal StateCursor OpenCursor(
        ulong clusterId, Configuration configuration, bool isWhole = true, bool isLocal = false)
    {
        Check.That(FitsIntoCopyForPeer);
        return new StateCursor(
            this, new SnapshotHeader(
                clusterId, group, configuration.Number, configuration.Voters, AppliedUpTo, Machine.EffectSum)
            {
                Changed = configuration.Number > 1 ? configuration : null,
                AheadUpTo = IsAhead ? _durableUpTo : null,
            },
            isWhole, isLocal);
    }

    /// <summary>Opens a copy of the state machine as it is now. Call it in a <see cref="QueryRequest"/>.</summary>
    /// <returns>Null while the state matches no slot, which lasts until the log has caught up after a start.</returns>
    public StateCopy? TryOpenCopy()
    {
        if (!FitsIntoSnapshot)
        {
            return null;
        }
        _copies.Add(new StateCopy(AppliedUpTo, Machine));
        return _copies[^1];
    }

    /// <summary>Closes the copies that are abandoned or must give way to writes, or all of them.</summary>
    internal void CloseCopies(bool all)
    {
        for (var i = _copies.Count - 1; i >= 0; i--)
        {
            var copy = _copies[i];
            copy.GaveWay = copy.CommandBytesLeft < 0 || Service?.IsInTheWay(copy.Cursor) == true;
            if (all || copy.IsAbandoned || copy.GaveWay)
            {
                _copies.RemoveAt(i);
                copy.Close();
            }
        }
    }

    /// <summary>Replaces the state with that of a snapshot, which must be newer.</summary>
    internal void Install(StateInstaller snapshot)
    {
        Check.That(snapshot.IsComplete && snapshot.Header!.Slot > AppliedUpTo && snapshot.Header.Group == group);
        (AppliedUpTo, _interrupted) = (snapshot.Header.Slot, null);
        DecreeTime = snapshot.Header.DecreeTime;
        Sessions = snapshot.Sessions;
        Configuration = snapshot.Header.Changed ?? Configuration;
        if (snapshot.Machine is { } built)
        {
            CloseCopies(all: true);
            (Machine as IValueFileUser)?.ReleaseFiles();
            (Machine as IDisposable)?.Dispose();
            Machine = built;
            _durableUpTo = snapshot.Header.AheadUpTo ?? Slot.Zero;
            Stored?.Flush(MachineUpTo); // Otherwise the next start would build the state again.
        }
        OnInstalled?.Invoke(AppliedUpTo);
    }

    /// <summary>Applies the next decree.</summary>
    internal AppliedDecree Apply(in LearnedDecree learned, Func<CommandEnvelope, bool> isWanted)
    {
        Check.That(learned.Slot == AppliedUpTo.Next);
        if (_interrupted is { } interrupted)
        {
            (AppliedUpTo, _interrupted) = (learned.Slot, null);
            return Run(interrupted.Call, interrupted.Command);
        }
        OnApplied?.Invoke(learned);
        AppliedUpTo = learned.Slot;
        var decree = learned.Decree;
        if (decree.Kind == DecreeKind.FirstFormat || DecreeTime is not null)
        {
            decree = TakeTime(learned);
        }
        if (learned.Decree.SuccessorOf(Configuration?.Number ?? 1) is { } next)
        {
            Configuration = next;
            Sessions.KeepMembersOf(next);
        }
        if (decree.Kind != DecreeKind.Command ||
            !CommandEnvelope.TryRead(decree.Value.Span, out var envelope, out var command))
        {
            return default;
        }
        if (envelope.Kind == EnvelopeKind.OpenSession)
        {
            var node = new NodeId((uint)Math.Min(envelope.Session, uint.MaxValue));
            var isMember = Configuration?.IsMember(node) != false;
            var session = isMember ? Sessions.Open(node, envelope.Sequence, learned.Slot, command) : 0;
            return new AppliedDecree(AppliedKind.SessionOpened, envelope, null, session);
        }
        if (envelope.Kind == EnvelopeKind.Leader)
        {
            return Run(new Call(AppliedKind.LeaderCommandRan, envelope, WantsOutcome: false), command);
        }
        if (Sessions.Judge(envelope) == SessionVerdict.Skip)
        {
            return new AppliedDecree(AppliedKind.Skipped, envelope, null, 0);
        }
        return envelope.Kind == EnvelopeKind.Command
            ? Run(new Call(AppliedKind.Ran, envelope, isWanted(envelope)), command)
            : ApplyForClient(envelope, command);
    }

    /// <summary>
    /// Adds the time of a decree of format 1 to <see cref="DecreeTime"/>, or sets it to null.
    /// </summary>
    /// <returns>The decree without the time.</returns>
    private Decree TakeTime(in LearnedDecree learned)
    {
        var decree = learned.Decree;
        var before = learned.Slot == Slot.Zero.Next ? 0 : DecreeTime;
        DecreeTime = null;
        if (learned.Decree.Kind == DecreeKind.FirstFormat)
        {
            var isWhole = FirstFormatDecree.TryRead(learned.Decree.Value, out decree, out var microseconds);
            decree = isWhole ? decree : Decree.NoOp; // Only a faulty peer can send such a decree.
            DecreeTime = checked(before + microseconds);
        }
        if (Machine is ITimedStateMachine timed)
        {
            timed.DecreeTime = DecreeTime;
        }
        return decree;
    }

    private AppliedDecree ApplyForClient(CommandEnvelope envelope, ReadOnlySpan<byte> bytes)
    {
        if (!ClientCommandId.TryRead(bytes, out var id, out var sequence))
        {
            return Result(AppliedKind.Nothing); // Only a faulty peer sends this.
        }
        if (envelope.Kind == EnvelopeKind.OpenClientSession)
        {
            return Sessions.Clients.TryOpen(id, AppliedUpTo)
                ? Result(AppliedKind.Ran, new ClientSessionOutcome(id))
                : Result(AppliedKind.ClientSessionRefused);
        }
        if (envelope.Kind == EnvelopeKind.CloseClientSession)
        {
            Sessions.Clients.Close(id);
            return Result(AppliedKind.Ran, new ClientSessionOutcome(id));
        }
        if (Sessions.Clients.Find(id) is not { } session)
        {
            return Result(AppliedKind.OutcomeForgotten);
        }
        session.UsedAt = AppliedUpTo.Number;
        if (!session.TryBegin(sequence))
        {
            return session.OutcomeOf(sequence) is { } kept
                ? Result(AppliedKind.Ran, new KeptOutcome(kept))
                : Result(AppliedKind.OutcomeForgotten);
        }
        // Every replica needs the outcome, because the client may retry through any of them.
        return Run(
            new Call(AppliedKind.Ran, envelope, WantsOutcome: true, session, sequence),
            bytes[ClientCommandId.Length..]);

        AppliedDecree Result(AppliedKind kind, Outcome? outcome = null) => new(kind, envelope, outcome, 0);
    }

    /// <summary>
    /// Runs the command of <see cref="AppliedUpTo"/>, unless the state machine is ahead and has its effects already.
    /// In that case the outcome is null.
    /// </summary>
    private AppliedDecree Run(in Call call, ReadOnlySpan<byte> command)
    {
        Outcome? outcome = null;
        if (AppliedUpTo > _durableUpTo)
        {
            Service?.BeforeCommand(command);
            foreach (var copy in _copies)
            {
                copy.CommandBytesLeft -= command.Length;
            }
            try
            {
                outcome = Machine.Apply(AppliedUpTo, command, call.WantsOutcome);
            }
            catch (DamagedValueException damage)
            {
                (AppliedUpTo, _interrupted) = (new(AppliedUpTo.Number - 1), (call, command.ToArray(), damage.Value));
                return new AppliedDecree(AppliedKind.Interrupted, call.Envelope, null, 0);
            }
        }
        if (outcome is not null)
        {
            call.Client?.Keep(call.Sequence, outcome.ToBytes().Span);
        }
        return new AppliedDecree(call.Kind, call.Envelope, outcome, 0);
    }
}
