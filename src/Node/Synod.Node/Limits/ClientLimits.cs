using System.Globalization;

namespace Synod.Node.Limits;

/// <summary>
/// How many clients a node serves. The limits follow from what the operating system allows the process.
/// </summary>
/// <param name="ConnectionsMax">The most connections.</param>
/// <param name="OpenCallsMax">The most open calls on all connections.</param>
/// <param name="WatchersMax">The most watchers on all streams.</param>
internal readonly record struct ClientLimits(int ConnectionsMax, int OpenCallsMax, int WatchersMax)
{
    /// <summary>
    /// File descriptors for everything except clients and peers. A running node has about 180: two for each loaded
    /// assembly, then journal, snapshots and log. Further APIs add their own, and unfinished handshakes of peers add
    /// 64, and spare connections 32. The .NET runtime ends the process when it cannot get a file descriptor.
    /// </summary>
    public const int ReservedFiles = 384;

    /// <summary>File descriptors for one peer: three connections, and three that replace them.</summary>
    public const int FilesPerPeer = 6;

    /// <summary>A node that could accept fewer connections does not start.</summary>
    public const int ConnectionsMin = 32;

    // Measured with idle clients: 31 KiB a connection, 11 to 14 KiB a watch stream or waiting lock, 0.8 KiB a watcher.
    private const long BytesPerConnection = 32 * 1024;
    private const long BytesPerCall = 16 * 1024;
    private const long BytesPerWatcher = 1024;

    /// <summary>Connections, calls and watchers may each use one sixteenth of the memory.</summary>
    private const int MemoryShare = 16;

    /// <summary>Whether the memory decides <see cref="ConnectionsMax"/>. Otherwise the open files do.</summary>
    public bool MemoryLimitsConnections { get; private init; }

    /// <summary>Derives the limits.</summary>
    /// <param name="openFiles">The limit on file descriptors of the process.</param>
    /// <param name="memoryBytes">The memory that the process may use.</param>
    /// <param name="members">The number of members of the cluster.</param>
    /// <param name="problem">The reason why the node cannot start, or null.</param>
    /// <returns>The limits, or null if the node cannot start.</returns>
    public static ClientLimits? Derive(int openFiles, long memoryBytes, int members, out string? problem)
    {
        var reserved = ReservedFor(members);
        var connections = openFiles - reserved;
        problem = connections >= ConnectionsMin ? null : string.Create(
            CultureInfo.InvariantCulture,
            $"the limit of open files is {openFiles}, and a node needs at least {reserved + ConnectionsMin}; ")
            + "raise it (ulimit -n, LimitNOFILE)";
        return problem is not null ? null : new ClientLimits(
            (int)Math.Min(connections, AtMost(BytesPerConnection)), AtMost(BytesPerCall), AtMost(BytesPerWatcher))
        {
            MemoryLimitsConnections = AtMost(BytesPerConnection) < connections,
        };

        int AtMost(long bytesEach) => CountFor(memoryBytes, bytesEach);
    }

    /// <summary>Derives the limits of a node, after its stores have got their <see cref="FileAllowance"/>.</summary>
    internal static ClientLimits? Derive(
        int openFiles, long memoryBytes, int members, IReadOnlyList<FileAllowance> stores, out string? problem) =>
        Derive(
            openFiles - FileAllowance.Grant(stores, openFiles - ReservedFor(members) - ConnectionsMin), memoryBytes,
            members, out problem);

    /// <summary>These limits, with the calls and watchers of less memory. All APIs share the connections.</summary>
    internal ClientLimits WithCallsFor(long memoryBytes) => this with
    {
        OpenCallsMax = CountFor(memoryBytes, BytesPerCall),
        WatchersMax = CountFor(memoryBytes, BytesPerWatcher),
    };

    /// <summary>Enters these limits in the ledger, without their floor of 1,000 each.</summary>
    internal void Reserve(MemoryLedger ledger)
    {
        Reserve("connections", ConnectionsMax * BytesPerConnection);
        Reserve("calls", OpenCallsMax * BytesPerCall);
        Reserve("watchers", WatchersMax * BytesPerWatcher);

        void Reserve(string purpose, long bytes)
        {
            bytes = Math.Min(bytes, ledger.MemoryBytes / MemoryShare);
            ledger.Reserve(MemoryLedger.Node, purpose, bytes, bytes);
        }
    }

    private static int CountFor(long memoryBytes, long bytesEach) =>
        (int)Math.Clamp(memoryBytes / MemoryShare / bytesEach, 1_000, int.MaxValue);

    private static int ReservedFor(int members) => ReservedFiles + (FilesPerPeer * (members - 1));
}
