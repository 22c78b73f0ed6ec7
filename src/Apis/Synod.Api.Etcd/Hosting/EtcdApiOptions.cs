using Synod.KeyValue.Commands;
using Synod.Node.Limits;

namespace Synod.Api.Etcd.Hosting;

/// <summary>
/// Limits of the etcd API. A request that exceeds a limit is refused with a status that names the limit.
/// </summary>
internal sealed class EtcdApiOptions
{
    /// <summary>The quota of the store in bytes, for <c>Maintenance.Status</c>; 0 if there is none.</summary>
    public long StoreQuotaBytes { get; init; }

    /// <summary>
    /// The maximum number of open calls on all connections. Further calls are refused with <c>ResourceExhausted</c>.
    /// Calls that wait for other clients, such as watches and locks, can use nine tenths of this number.
    /// </summary>
    public int OpenCallsMax { get; init; } = 1_000_000;

    /// <summary>
    /// Web pages from these origins may use the JSON gateway, for example <c>https://console.example</c>. Pages from
    /// this server are always allowed. <c>*</c> allows all origins. Then every web page that a user opens can write to
    /// the store.
    /// </summary>
    public IReadOnlyList<string> OriginsAllowed { get; init; } = [];

    /// <summary>Whether the JSON gateway is served beside gRPC.</summary>
    public bool ServesJson { get; init; } = true;

    /// <summary>The longest message from a client, in bytes. A longer one is refused before it is read.</summary>
    public int MessageBytesMax { get; init; } = 2 * 1024 * 1024;

    /// <summary>
    /// Large requests that are still arriving may hold this many bytes together. Further ones are refused with
    /// <c>ResourceExhausted</c>.
    /// </summary>
    public long RequestsBytesMax { get; init; } = 256L * 1024 * 1024;

    /// <summary>The longest request that may change the store, in bytes.</summary>
    public int WriteRequestBytesMax { get; init; } = 1536 * 1024;

    /// <summary>
    /// A transaction may have this many comparisons, and each of its branches this many operations. A nested
    /// transaction may use only what the outer one leaves of this number.
    /// </summary>
    public int TransactionOperationsMax { get; init; } = CommandLimits.Default.TransactionOperationsMax;

    /// <summary>
    /// The maximum length of one answer in bytes. A longer answer is refused, so the client must read fewer keys at a
    /// time.
    /// </summary>
    public long AnswerBytesMax { get; init; } = 512L * 1024 * 1024;

    /// <summary>
    /// All large answers together may use this many bytes of memory. Longer ones are sent in pieces from the store.
    /// </summary>
    public long AnswersBytesMax { get; init; } = 1024L * 1024 * 1024;

    /// <summary>On all watch streams together, events that wait for their clients may use this many bytes.</summary>
    public long WatchBacklogsBytesMax { get; init; } = 512L * 1024 * 1024;

    /// <summary>
    /// On one watch stream, events that wait for the client may use this many bytes. At this limit, the stream's
    /// watchers pause until the client has read events. They are cancelled if that takes too long.
    /// </summary>
    public int WatchBacklogBytesMax { get; init; } = 4 * 1024 * 1024;

    /// <summary>
    /// When memory is short, a client must read its large answer or events within this time. Otherwise its call is
    /// aborted. A large request must continue within this time, and within ten seconds at most.
    /// </summary>
    public TimeSpan ClientReadMax { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Events of one watcher that wait for the client may use this many bytes.</summary>
    public int WatcherBacklogBytesMax { get; init; } = 1024 * 1024;

    /// <summary>A watch answer above this length is split if the client has allowed fragments.</summary>
    public int WatchFragmentBytes { get; init; } = 1536 * 1024;

    /// <summary>
    /// Returns the origin of the member list, or 0 before there is one. Null if watches do not report it.
    /// </summary>
    internal Func<ulong>? Origin { get; init; }

    /// <summary>
    /// Returns why another part of the process has stopped, or null. <c>/health</c> then reports this member as unhealthy,
    /// so that a supervisor restarts it.
    /// </summary>
    public Func<string?> FaultElsewhere { get; init; } = static () => null;

    /// <summary>Returns whether the disk or the apply thread of the keys has stalled.</summary>
    internal Func<bool> IsStalled { get; init; } = static () => false;

    /// <summary>Runs when a whole snapshot has been sent.</summary>
    internal Action SnapshotSent { get; init; } = static () => { };

    /// <summary>
    /// Returns why the node with all its stores is not ready, or null. It is the check <c>stores</c> of <c>/readyz</c>;
    /// without it, that page checks only the keys.
    /// </summary>
    public Func<Task<string?>>? CheckStoresAsync { get; init; }

    /// <summary>How long a call that requires a leader stays open after this member has lost the leader.</summary>
    public TimeSpan LeaderLossGrace { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>Whether the reads of this member wait because all members are overloaded.</summary>
    internal Func<bool> SharesOverload { get; init; } = static () => false;

    /// <summary>Grants the limits that all clients share; null to use them as they are.</summary>
    internal MemoryLedger? Ledger { get; init; }

    /// <summary>The quota of a store, if it can differ from <see cref="StoreQuotaBytes"/>.</summary>
    internal Func<KeyValue.StoreSize, long>? QuotaOf { get; init; }

    /// <summary>Claims a share that has room for some of the longest messages.</summary>
    internal MemoryShare Claim(string purpose, long wantedBytes, int messagesLeast) =>
        (Ledger ?? new()).Claim("etcd", purpose, wantedBytes, (long)messagesLeast * MessageBytesMax);

    /// <summary>Gets a new peer URL, the present ones, and whether a member moves. Returns a reason or null.</summary>
    internal Func<Synod.Node.Settings.NodeUrl, IEnumerable<string>, bool, string?>? RefusalOfPeerUrl { get; init; }
}
