using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Synod.Benchmark.Servers;

/// <summary>
/// Counts the syncs of processes at a tracepoint of their file system, with perf_event_open(2). That includes writes
/// with <c>O_DSYNC</c>, and slows no other system call. It needs root.
/// </summary>
internal sealed partial class SyncCounter : IDisposable
{
    private const ulong TracepointType = 2;
    private const int AttributeBytes = 64;
    private const ulong InheritFlag = 2;
    private const int CloseOnExec = 8;

    private static readonly Dictionary<string, string> Tracepoints = new()
    {
        ["ext4"] = "ext4/ext4_sync_file_enter",
        ["xfs"] = "xfs/xfs_file_fsync",
        ["btrfs"] = "btrfs/btrfs_sync_file",
    };

    private readonly List<SafeFileHandle> _counters = [];

    public SyncCounter(IEnumerable<int> processes, string fileSystem)
    {
        var file = $"/sys/kernel/tracing/events/{Tracepoints.GetValueOrDefault(fileSystem)}/id";
        if (!File.Exists(file))
        {
            return;
        }
        var tracepoint = ulong.Parse(File.ReadAllText(file), CultureInfo.InvariantCulture);

        // The first version of perf_event_attr. A thread that starts later inherits the counter of its creator.
        ulong[] attributes = [TracepointType | ((ulong)AttributeBytes << 32), tracepoint, 0, 0, 0, InheritFlag, 0, 0];
        var call = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 298 : 241;
        foreach (var thread in processes.SelectMany(static id => Directory.GetDirectories($"/proc/{id}/task")).ToList())
        {
            var id = int.Parse(Path.GetFileName(thread), CultureInfo.InvariantCulture);
            if (syscall(call, attributes, id, -1, -1, CloseOnExec) is >= 0 and var counter)
            {
                _counters.Add(new SafeFileHandle(counter, ownsHandle: true));
            }
        }
    }

    /// <summary>NaN if the kernel has refused the counters.</summary>
    public double Count => _counters.Count == 0
        ? double.NaN
        : _counters.Sum(static counter =>
            read(counter, out var count, sizeof(long)) == sizeof(long) ? count : double.NaN);

    public void Dispose() => _counters.ForEach(static counter => counter.Dispose());

    [LibraryImport("libc")]
    private static partial nint syscall(nint number, ulong[] attributes, nint thread, nint cpu, nint group, nint flags);

    [LibraryImport("libc")]
    private static partial nint read(SafeFileHandle file, out long count, nint length);
}
