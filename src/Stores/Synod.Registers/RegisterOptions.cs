namespace Synod.Registers;

/// <summary>Limits and times of a node with registers. All members have the same ones.</summary>
internal sealed record RegisterOptions
{
    /// <summary>The longest key, in bytes.</summary>
    public int KeyBytesMax { get; init; } = 16 << 10;

    /// <summary>The longest change, in bytes. It has room for a value of 1 MiB, its key and other arguments.</summary>
    public int ChangeBytesMax { get; init; } = (1 << 20) + (64 << 10);

    /// <summary>
    /// The largest payload of a register, in bytes: 1 MiB, and 1 KiB for what an API stores with a value. Every change
    /// of a register copies its whole payload in memory.
    /// </summary>
    public int PayloadBytesMax { get; init; } = (1 << 20) + (1 << 10);

    /// <summary>The longest outcome of a change, in bytes. A change with a longer outcome is not done.</summary>
    public int OutcomeBytesMax { get; init; } = (1 << 20) + (64 << 10);

    /// <summary>
    /// The most bytes of keys in one commit record. A transaction stores more in further registers, in parts of this
    /// length. It must not exceed <see cref="PayloadBytesMax"/>.
    /// </summary>
    public int RecordKeyBytesMax { get; init; } = 256 << 10;

    /// <summary>
    /// The most bytes of the changes of a transaction. The same limit holds for its outcomes, or for all that it reads
    /// and computes.
    /// </summary>
    public int TransactionBytesMax { get; init; } = 33 << 20;

    /// <summary>The most bytes of values that one transaction or pipeline writes at a time.</summary>
    internal int StepBytesMax { get; init; } = 2 << 20;

    /// <summary>The most requests of this node's clients in progress.</summary>
    public int RequestsMax { get; init; } = 65536;

    /// <summary>The most bytes of such requests. The last one that is accepted may exceed it.</summary>
    public long RequestBytesMax { get; init; } = 64L << 20;

    /// <summary>The time after which a request fails, or its outcome is reported as unknown.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long requests wait while the node takes none; null for <see cref="RequestTimeout"/>.</summary>
    internal TimeSpan? QueueTimeout { get; init; }

    /// <summary>The time after which a message that got no answer is sent again.</summary>
    public TimeSpan ResendAfter { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// How long a node waits for a silent peer in the queue of a key, beside the delay of their link. A blocked request
    /// is repeated after this time too.
    /// </summary>
    public TimeSpan ForwardPatience { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// How long it waits for a peer that answers, beside the turns of other nodes. A message can have been lost.
    /// </summary>
    public TimeSpan ForwardPatienceMax { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long a read waits for more reports when those of a quorum do not prove the value. Then it queries the
    /// acceptors again, and after several tries it writes the value back.
    /// </summary>
    public TimeSpan ReadPatience { get; init; } = TimeSpan.FromMilliseconds(2);

    /// <summary>
    /// How long an attempt waits for the other acceptors after one has refused it. The others may be down, so it must
    /// not wait until all have answered.
    /// </summary>
    public TimeSpan RefusalPatience { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// The most registers that a node examines in a second after a change of members.
    /// </summary>
    public int RescanPerSecondMax { get; init; } = 50_000;

    /// <summary>
    /// The pause between two passes in which a node fetches the changes that it has missed. A pass also runs after the
    /// start, after a change of members, and when a link comes up. Null for no passes; a hosted node then uses its
    /// default.
    /// </summary>
    public TimeSpan? CatchUpEvery { get; init; }

    /// <summary>A value up to this length is sent and stored whole, because a later fetch would cost more.</summary>
    internal int ShortValueBytesMax { get; init; } = 1024;

    /// <summary>How long a deleted register stays in the acceptors before they remove it.</summary>
    public TimeSpan RemoveAfter { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How many deleted registers wait for a voter that is away. Above this, or when half of the memory is in use, a
    /// majority removes them without that voter. That needs <see cref="CatchUpEvery"/>.
    /// </summary>
    public int WaitingTombstonesMax { get; init; } = 65_536;

    /// <summary>The first limit of the random wait after a refused attempt.</summary>
    public TimeSpan BackoffMin { get; init; } = TimeSpan.FromMilliseconds(1);

    /// <summary>The highest limit of that wait.</summary>
    public TimeSpan BackoffMax { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// How much faster one node's clock may run than another's, as a fraction. A register expires later by this part of
    /// its time to live.
    /// </summary>
    public double ClockDriftMax { get; init; } = 0.01;

    internal TimeSpan TimeoutOf(Requests.RegisterRequest request) =>
        request.Patience < RequestTimeout ? request.Patience : RequestTimeout;
}
