namespace Synod.Contracts;

/// <summary>
/// When a thread that has an input also does the next step <em>inline</em>, instead of waking another thread. Such a
/// thread serves many sockets, so long work would delay heartbeats. See docs/internals/threads.md.
/// </summary>
internal static class ThreadPolicy
{
    /// <summary>The most received bytes that are parsed inline, and the longest value that is sent inline.</summary>
    public const int BytesMax = 2048;

    /// <summary>The most answers of one connection that are sent inline together.</summary>
    public const int AnswersMax = 16;

    /// <summary>After a turn, an actor sends to this many connections. The pool sends to the others.</summary>
    public const int SendsMax = 16;

    /// <summary>One read of this many continues on the pool, unless the client waits for its answers.</summary>
    public const int ClientReadsMax = 32;

    /// <summary>The most reads of a peer's socket in a row. Then the pool continues.</summary>
    public const int PeerReadsMax = 8;

    /// <summary>The most sockets that an actor reads between two turns.</summary>
    public const int PolledSocketsMax = 64;

    /// <summary>After this many bytes of one client, other work of the thread pool goes first.</summary>
    public const int PoolTurnBytesMax = 64 * 1024;

    /// <summary>A turn of the core with more records, decrees and waiting requests is not light.</summary>
    public const int TurnItemsMax = 4;

    /// <summary>A turn of the core that sends more is not light.</summary>
    public const int TurnSentBytesMax = 64 << 10;

    /// <summary>Reads run inline only while the node has at most this many open calls.</summary>
    private const int OpenCallsMax = 2;

    /// <summary>The same limit for parsing writes. With more, the packets of peers would wait behind them.</summary>
    private const int OpenWritesMax = 256;

    /// <summary>The time without light turns after <see cref="TurnItemsMax"/> was exceeded.</summary>
    public static TimeSpan PauseAfterManyItems => TimeSpan.FromMilliseconds(10);

    /// <summary>The same for bytes. A peer that catches up needs a while before it asks for more.</summary>
    public static TimeSpan PauseAfterManyBytes => TimeSpan.FromSeconds(1);

    /// <summary>The period of <see cref="ParsingMax"/>.</summary>
    public static TimeSpan ParsingPeriod => TimeSpan.FromMilliseconds(40);

    /// <summary>How long a shared thread parses for clients in one period.</summary>
    public static TimeSpan ParsingMax => ParsingPeriod / 2;

    /// <summary>
    /// Switches inline work off for the whole process, because its nodes share the thread for socket events. Set it
    /// before a node starts. Only hosts and transports read it, so it changes no result.
    /// </summary>
    public static bool RunsInline { get; set; } = true;

    /// <summary>Writes mostly wait for the disk, so unlike many reads they gain nothing from more threads.</summary>
    /// <param name="isWriting">Whether the latest calls of the connection were writes.</param>
    /// <param name="openCalls">The open calls of all connections.</param>
    public static bool MaySend(bool isWriting, int openCalls) => isWriting || openCalls <= OpenCallsMax;

    /// <summary>Like <see cref="MaySend"/>, for the next requests of the connection.</summary>
    public static bool MayParse(bool isWriting, int openCalls) =>
        openCalls <= (isWriting ? OpenWritesMax : OpenCallsMax);
}
