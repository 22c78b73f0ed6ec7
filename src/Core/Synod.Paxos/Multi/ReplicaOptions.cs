namespace Synod.Paxos.Multi;

/// <summary>
/// Limits and times of a replica. They may differ between the replicas of a cluster without harm to safety.
/// </summary>
public sealed record ReplicaOptions
{
    /// <summary>The time between heartbeats to each peer; at most a third of <see cref="ElectionTimeout"/>.</summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// A peer counts as disconnected after this time without a message. It must be well above the longest sync of a
    /// disk.
    /// </summary>
    public TimeSpan ElectionTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// A candidate waits a random time up to this before its first campaign. The limit doubles with every failed
    /// attempt, up to the election timeout.
    /// </summary>
    public TimeSpan CampaignDelayMax { get; init; } = TimeSpan.FromMilliseconds(30);

    /// <summary>A message without an answer is sent again after this time.</summary>
    public TimeSpan RetransmitInterval { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// The bytes that the slowest link and disk are expected to take in one <see cref="RetransmitInterval"/>.
    /// </summary>
    public int BytesPerRetransmitInterval { get; init; } = 2 << 20;

    /// <summary>
    /// The window: how many slots above the chosen prefix a leader opens (Lamport 2001, §3).
    /// </summary>
    public int WindowSlots { get; init; } = 4096;

    /// <summary>
    /// A leader opens slots only up to this many bytes of decrees above the chosen prefix; a single decree may exceed
    /// it. This bounds the size of promises, and the messages on their way to a slow peer.
    /// </summary>
    public long WindowBytesMax { get; init; } = 32L << 20;

    /// <summary>The most commands that may wait for the window.</summary>
    public int PendingProposalsMax { get; init; } = 16384;

    /// <summary>The most bytes of commands that may wait for the window; a single command may exceed it.</summary>
    public long PendingBytesMax { get; init; } = 64L << 20;

    /// <summary>
    /// The most bytes of one command. A longer command is refused, and a peer's message with a longer one is dropped.
    /// </summary>
    public int CommandBytesMax { get; init; } = 2 << 20;

    /// <summary>
    /// How many slots above its own chosen prefix an acceptor accepts. Further ahead it must catch up first.
    /// </summary>
    public int AcceptAheadMax { get; init; } = 65536;

    /// <summary>
    /// An acceptor accepts up to this many bytes of decrees above its own chosen prefix. Beyond that it must catch up
    /// first. The slot right after the prefix is always allowed. The limit must hold at least a window and one command,
    /// because an acceptor is always a little behind its leader. A command that exceeds the window counts as a window,
    /// because the leader proposes it only for the slot right after its own prefix.
    /// </summary>
    public long AcceptAheadBytesMax { get; init; } = 128L << 20;

    /// <summary>
    /// The most chosen decrees that are kept in memory for peers. Older ones are read from the journal. By default
    /// these decrees and a full window fit into a ring of 32,768 slots, whose next size is twice as large.
    /// </summary>
    public int LogTailSlotsMax { get; init; } = 28_000;

    /// <summary>The most bytes of chosen decrees that are kept in memory for peers.</summary>
    public long LogTailBytesMax { get; init; } = 64L << 20;

    /// <summary>The most bytes of decrees in one page of a promise; a single decree may exceed it.</summary>
    public int PromisePageBytesMax { get; init; } = 1 << 20;

    /// <summary>
    /// The most bytes of decrees in the answer to one catch-up request; the last decree may exceed it.
    /// </summary>
    public int CatchUpBytesMax { get; init; } = 4 << 20;

    /// <summary>The most slots in one catch-up request.</summary>
    public int CatchUpSlotsMax { get; init; } = 8192;

    /// <summary>
    /// A node does not campaign while it is more than this many slots behind a connected peer that could lead.
    /// </summary>
    public int CampaignLagSlotsMax { get; init; } = 16384;

    /// <summary>
    /// How much longer a node waits for the answer to a message with a command of this length. Further copies, or
    /// another leader, would only delay a long command.
    /// </summary>
    public TimeSpan ExtraTimeFor(int commandBytes) =>
        TimeSpan.FromTicks(RetransmitInterval.Ticks * (commandBytes / BytesPerRetransmitInterval));

    /// <summary>Throws if the options contradict each other.</summary>
    /// <exception cref="ArgumentException">The message says which options are wrong.</exception>
    public void Validate()
    {
        if (HeartbeatInterval <= TimeSpan.Zero || ElectionTimeout < HeartbeatInterval * 3)
        {
            throw new ArgumentException("The election timeout must be at least three heartbeat intervals.");
        }
        if (WindowSlots < 1 || AcceptAheadMax < WindowSlots || LogTailSlotsMax < 1 || PendingProposalsMax < 1)
        {
            throw new ArgumentException("The window must be positive and at most AcceptAheadMax.");
        }
        if (CommandBytesMax < 1 || WindowBytesMax < 1 || PendingBytesMax < 1 || BytesPerRetransmitInterval < 1 ||
            AcceptAheadBytesMax < WindowBytesMax + Math.Min(CommandBytesMax, WindowBytesMax))
        {
            throw new ArgumentException(
                "Limits in bytes must be positive. " +
                "AcceptAheadBytesMax must be at least WindowBytesMax plus CommandBytesMax, or twice WindowBytesMax.");
        }
    }
}
