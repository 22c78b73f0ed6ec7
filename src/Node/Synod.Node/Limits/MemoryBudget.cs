using Synod.Contracts;
using Synod.Engine;
using Synod.KeyValue;
using Synod.KeyValue.Values;
using Synod.Paxos.Multi;
using Synod.Storage.Journals;

namespace Synod.Node.Limits;

/// <summary>
/// The limits that each part of a node wants, so that it works in a container of 512 MB and on a machine with 16 GB.
/// Every limit counts bytes. With several APIs or stores, the <see cref="MemoryLedger"/> grants less.
/// </summary>
/// <param name="MemoryBytes">The memory that the process may use.</param>
/// <param name="QuotaBytes">The store's quota that the operator has set; 0 for as much as memory allows.</param>
internal sealed record MemoryBudget(long MemoryBytes, long QuotaBytes = 0)
{
    /// <summary>
    /// The longest command of a group beside the keys. It must be the same on all members: a member that refused a
    /// command which the others have chosen could never continue.
    /// </summary>
    public const int CommandBytesMax = 8 * MiB;

    /// <summary>
    /// The largest value of <c>--max-request-bytes</c> with any memory and with members of any version. It is below the
    /// limit for commands, because a command is longer than its request.
    /// </summary>
    public const int RequestBytesMost = 7 * MiB;

    /// <summary>The largest value of <c>--max-request-bytes</c>.</summary>
    public const int LargeRequestBytesMost = 32 * MiB;

    /// <summary>Like <see cref="CommandBytesMax"/>, for the keys. So it cannot depend on a setting.</summary>
    internal const int KeysCommandBytesMax = LargeRequestBytesMost + MiB;

    /// <summary>
    /// A request above <see cref="RequestBytesMost"/> needs this many times its length of memory, because API, log,
    /// journal and the links to peers each copy it.
    /// </summary>
    internal const int MemoryPerRequestByte = 32;

    /// <summary>The most bytes that a message adds to the request in it.</summary>
    public const int MessageOverheadBytes = 512 * 1024;

    private const int MiB = 1024 * 1024;

    /// <summary>
    /// The recent decrees of a log in memory. With long commands, these and their garbage would otherwise take more
    /// than the store. A member that is further behind is served from the journal.
    /// </summary>
    private const long LogTailBytesMax = 16 * MiB;

    /// <summary>The largest default of the quota, as etcd recommends.</summary>
    private const long QuotaBytesDefaultMax = 8L * 1024 * MiB;

    /// <summary>
    /// The largest quota: three tenths of the memory. While a snapshot from a peer is installed, the process has two
    /// stores. The rest is for answers, for decrees in progress, and for garbage collection.
    /// </summary>
    public long QuotaBytesMost => MemoryBytes / 10 * 3;

    /// <summary>The most memory of the store. Values in files do not count.</summary>
    public long StoreBytesMax => Math.Min(QuotaBytesMost, QuotaBytes > 0 ? QuotaBytes : QuotaBytesDefaultMax);

    /// <summary>The limit for all large answers together, and for a single one.</summary>
    public long AnswersBytesMax => Math.Max(MemoryBytes / 8, 4 * MiB);

    /// <summary>
    /// The limit for large requests that have not arrived completely. It allows the longest request as JSON, which is
    /// twice as long as its message.
    /// </summary>
    public long RequestsBytesMax => Math.Max(MemoryBytes / 16, 2 * (RequestBytesMost + MessageOverheadBytes) + MiB);

    /// <summary>
    /// The limit for bytes that clients have sent and no API has read yet. The limit is generous, because few clients
    /// use their whole share.
    /// </summary>
    public long UnreadBytesMax => 4 * RequestsBytesMax;

    /// <summary>The limit for events that wait for the clients of watches.</summary>
    public long WatchBacklogsBytesMax => Math.Max(MemoryBytes / 16, 4 * MiB);

    /// <summary>The most bytes in the registers of the object store.</summary>
    public long ObjectMetadataBytesMax => MemoryBytes / 8;

    /// <summary>The long values in memory are a small part of the store's share.</summary>
    internal ValueOptions Values => new()
    {
        MemoryBytes = (int)Part(new ValueOptions().MemoryBytes, 64),
        UnwrittenBytesMax = 2 * QuotaBytesMost,
        // On a full disk, a start keeps the values after the snapshot in memory.
        SnapshotBytesMin = Part(new ValueOptions().SnapshotBytesMin, 8),
    };

    /// <summary>The limits of the queues of one log, together.</summary>
    internal long QueuesBytesMax
    {
        get
        {
            var log = Limit(new NodeOptions { Self = default, ClusterId = 0, Identity = default, Members = [] });
            return log.OutstandingBytesMax + log.UnappliedBytesMax + log.Replica.PendingBytesMax
                + log.Replica.WindowBytesMax + log.Replica.LogTailBytesMax;
        }
    }

    /// <summary>
    /// The budget of each of several groups beside the store. Together they may use as much for decrees in progress as
    /// the store does.
    /// </summary>
    public MemoryBudget ShareOf(int groups) => this with { MemoryBytes = MemoryBytes / groups };

    /// <summary>Sets the limits of a node with the key-value store.</summary>
    internal KeyValueOptions Limit(KeyValueOptions options) => (KeyValueOptions)Limit((NodeOptions)options) with
    {
        StoreBytesMax = StoreBytesMax,
        OutcomeBytesMax = AnswersBytesMax / 2,
        Values = Values,
        Replica = Limit(options.Replica) with { CommandBytesMax = KeysCommandBytesMax },
    };

    /// <summary>Sets the limits of a node.</summary>
    internal NodeOptions Limit(NodeOptions options) => options with
    {
        OutstandingBytesMax = Part(options.OutstandingBytesMax, 32),
        UnappliedBytesMax = Part(options.UnappliedBytesMax, 32),
        Replica = Limit(options.Replica),
    };

    /// <summary>Sets the limits of a journal.</summary>
    internal JournalOptions Limit(JournalOptions options, int commandBytesMax = CommandBytesMax) => options with
    {
        BatchBytesMax = commandBytesMax + MiB,
        WriteBytesMax = CommandBytesMax + MiB,
        GatheredBytesMax = (int)Part(options.GatheredBytesMax, 256),
    };

    /// <summary>Sets the limits of the links to peers. Each queue has room for two of the longest requests.</summary>
    internal PeerLinkOptions Limit(PeerLinkOptions options, int requestBytesMax)
    {
        var twoRequests = 2 * (requestBytesMax + MessageOverheadBytes);
        return options with
        {
            FrameBytesMax = options.FrameBytesMax + KeysCommandBytesMax - CommandBytesMax,
            DataSendBytesMax = Math.Max(options.DataSendBytesMax, twoRequests),
            BulkSendBytesMax = Math.Max((int)Part(options.BulkSendBytesMax, 64), twoRequests),
            ReceiveBytesMax = Part(options.ReceiveBytesMax, 64),
        };
    }

    private ReplicaOptions Limit(ReplicaOptions options)
    {
        var window = Part(options.WindowBytesMax, 64);
        return options with
        {
            CommandBytesMax = CommandBytesMax,
            WindowBytesMax = window,
            PendingBytesMax = Part(options.PendingBytesMax, 64),
            AcceptAheadBytesMax = Math.Max(window + CommandBytesMax, Part(options.AcceptAheadBytesMax, 16)),
            LogTailBytesMax = Part(Math.Min(options.LogTailBytesMax, LogTailBytesMax), 32),
        };
    }

    /// <summary>Reduces a default limit if memory is scarce.</summary>
    private long Part(long limit, int divisor) => Math.Min(limit, Math.Max(MemoryBytes / divisor, MiB));
}
