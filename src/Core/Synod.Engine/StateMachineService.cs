using Synod.Contracts;
using Synod.Engine.Apply;
using Synod.Engine.Requests;
using Synod.Paxos;

namespace Synod.Engine;

/// <summary>Whether a state machine has room for commands that take space.</summary>
internal enum CommandRoom
{
    /// <summary>Commands are accepted.</summary>
    Enough,

    /// <summary>Room is being made: commands that take space wait.</summary>
    Soon,

    /// <summary>There is no room, and none will come by itself: commands that take space are refused.</summary>
    None,
}

/// <summary>What a <see cref="StateMachineService"/> may ask of its node.</summary>
internal interface IServiceHost
{
    /// <summary>A recent picture of the node.</summary>
    NodeStatus Status { get; }

    /// <summary>The configuration in force.</summary>
    Configuration Configuration { get; }

    /// <summary>The ballot under which this node leads; none if it does not lead.</summary>
    Ballot LeaderBallot { get; }

    /// <summary>The last slot applied; may be read only by the apply actor.</summary>
    Slot AppliedUpTo { get; }

    /// <summary>Grows whenever a member has caught up with this node while it leads.</summary>
    internal int Arrivals => 0;

    /// <summary>Submits a command as a client would.</summary>
    void Submit(CommandRequest request);

    /// <summary>Submits a question for the leader.</summary>
    void Submit(LeaderQuery request);

    /// <summary>
    /// Proposes a command that only a leader may propose, outside of any session. It is dropped if this node no longer
    /// leads under that ballot when its turn comes, and no other node gets it. Applying such a command twice must do no
    /// harm.
    /// </summary>
    /// <returns>False if too many wait already.</returns>
    /// <exception cref="ArgumentOutOfRangeException">The command does not fit into a decree.</exception>
    bool TryProposeAsLeader(Ballot leader, ReadOnlyMemory<byte> command);

    /// <summary>Wakes the core actor, because <see cref="StateMachineService.Room"/> has changed.</summary>
    void RoomChanged();
}

/// <summary>
/// The part of a state machine that is not replicated: limits, timers, watches, and answers that only the leader can
/// give. Every method has an implementation that does nothing. The apply actor calls all of them, unless a method says
/// otherwise.
/// </summary>
internal class StateMachineService
{
    /// <summary>How long a service without work of its own waits for its next turn.</summary>
    protected static readonly TimeSpan IdleTick = TimeSpan.FromSeconds(1);

    /// <summary>Whether there is room for commands that take space. Called by the core actor in every turn.</summary>
    public virtual CommandRoom Room => CommandRoom.Enough;

    /// <summary>Whether the peers must refuse data too. Called by the core actor in every turn.</summary>
    internal virtual bool IsFull => false;

    /// <summary>Gets the peers that report a full state machine. Called by the core actor.</summary>
    internal virtual void FullPeersChanged(IReadOnlyList<NodeId> peers)
    {
    }

    /// <summary>Whether there is room for one command. Called by the core actor.</summary>
    internal virtual CommandRoom RoomFor(ReadOnlySpan<byte> command) =>
        Room is not CommandRoom.Enough and var room && TakesSpace(command) ? room : CommandRoom.Enough;

    /// <summary>Whether commands wait for the space of old versions that this cursor keeps.</summary>
    internal virtual bool IsInTheWay(ISnapshotCursor cursor) => false;

    /// <summary>Called at the first pause of a long command; see <see cref="IPausingStateMachine"/>.</summary>
    internal virtual PauseService BeginPauses() => new();

    /// <summary>
    /// Whether a command takes space; the others are accepted even when the disk is full. Called by the core actor.
    /// </summary>
    public virtual bool TakesSpace(ReadOnlySpan<byte> command) => true;

    /// <summary>The node starts. Called once, before all other methods.</summary>
    public virtual void Start(IServiceHost host, IStateMachine state)
    {
    }

    /// <summary>
    /// Advances the clock of the service. Called before the node applies commands or answers questions that arrived
    /// before this instant.
    /// </summary>
    public virtual void Advance(Instant now)
    {
    }

    /// <summary>
    /// Names commands that are probably applied next, so that their data can be loaded together. It is only a hint:
    /// commands can be missing, repeated or malformed. It must not change the state.
    /// </summary>
    public virtual void Preload(ReadOnlySpan<ReadOnlyMemory<byte>> commands)
    {
    }

    /// <summary>A command is applied right after this call.</summary>
    public virtual void BeforeCommand(ReadOnlySpan<byte> command)
    {
    }

    /// <summary>
    /// A command of <see cref="IServiceHost.TryProposeAsLeader"/> was applied, from this node or another one.
    /// </summary>
    public virtual void LeaderCommandApplied()
    {
    }

    /// <summary>The commands of one batch were applied.</summary>
    public virtual void BatchApplied()
    {
    }

    /// <summary>A snapshot of a peer replaces the state right after this call.</summary>
    public virtual void BeforeInstall()
    {
    }

    /// <summary>A snapshot of a peer has replaced the state.</summary>
    public virtual void Installed(IStateMachine state)
    {
    }

    /// <summary>
    /// Answers a <see cref="LeaderQuery"/>. This node leads, and a quorum has confirmed it after the question came.
    /// The answer has at most <see cref="LeaderQuery.BytesMax"/> bytes, which must not change afterwards.
    /// </summary>
    public virtual ReadOnlyMemory<byte> Answer(ReadOnlyMemory<byte> question) => default;

    /// <summary>Does a bounded amount of work. Called once in each turn of the apply actor.</summary>
    /// <param name="now">The instant of the turn.</param>
    /// <param name="isIdle">No command was applied in this turn.</param>
    /// <returns>When the next turn is due; <paramref name="now"/> if there is more to do.</returns>
    public virtual Instant Turn(Instant now, bool isIdle) => now + IdleTick;

    /// <summary>The node stops: requests that wait in the service must end with this failure.</summary>
    public virtual void Stop(Failure failure)
    {
    }
}
