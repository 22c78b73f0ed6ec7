using System.ComponentModel;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Synod.Server.Locking;

/// <summary>A process, as <c>/proc</c> shows it.</summary>
internal sealed record ProcessEntry(int Id, string Name, int Parent, int Group, bool HasTerminal, bool IsInForeground);

/// <summary>The processes below this one, on Linux.</summary>
internal static partial class ProcessTree
{
    private const int SetName = 15;
    private const int SetChildSubreaper = 36;
    private const int NoHang = 1;
    private const int AlsoStopped = 2;
    private const int SignalBits = 0x7f;
    private const int OpenProcessCall = 434; // pidfd_open
    private const short Readable = 1;

    /// <summary>The <c>/proc</c> of another namespace would name the wrong processes.</summary>
    public static bool IsVisible => OperatingSystem.IsLinux()
        && new FileInfo("/proc/self").LinkTarget == Environment.ProcessId.ToString(CultureInfo.InvariantCulture);

    public static ProcessEntry Self => Read(Environment.ProcessId)!;

    /// <summary>Makes this process the parent of orphans below it, so that no daemon can leave the tree.</summary>
    public static void AdoptOrphans()
    {
        if (prctl(SetChildSubreaper, 1, 0, 0, 0) != 0)
        {
            throw new Win32Exception();
        }
    }

    /// <summary>Sets the name by which <c>pkill</c> finds this process. Call it on the main thread.</summary>
    public static void Rename(string name) => _ = prctl(SetName, name, 0, 0, 0);

    /// <summary>Lists parents before their children, without the spared processes and those below them.</summary>
    public static List<ProcessEntry> Descendants(params IReadOnlyList<int> spared)
    {
        var children = Directory.EnumerateDirectories("/proc")
            .Select(static path => int.TryParse(Path.GetFileName(path), out var id) ? Read(id) : null)
            .OfType<ProcessEntry>().Where(entry => entry.Id != Environment.ProcessId && !spared.Contains(entry.Id))
            .ToLookup(static entry => entry.Parent);
        var found = children[Environment.ProcessId].ToList();
        for (var index = 0; index < found.Count; index++)
        {
            found.AddRange(children[found[index].Id]);
        }
        return found;
    }

    /// <summary>Collects all children that have ended, and reports on one of them.</summary>
    public static (bool HasChildren, int? ExitCode, bool HasStopped) Collect(int watched)
    {
        int? exitCode = null;
        var hasStopped = false;
        while (true)
        {
            var child = waitpid(-1, out var status, NoHang | AlsoStopped);
            if (child <= 0)
            {
                return (child == 0, exitCode, hasStopped);
            }
            if (child == watched)
            {
                var signal = status & SignalBits;
                hasStopped = signal == SignalBits;
                exitCode = hasStopped ? null : signal == 0 ? status >> 8 : LockExit.OfSignal(signal);
            }
        }
    }

    /// <summary>Sleeps for a time, or until a child ends that <see cref="Collect"/> has not reported yet.</summary>
    public static void Sleep(TimeSpan time, int? child)
    {
        // poll ignores a negative descriptor. So it sleeps for the whole time if the kernel cannot watch a process.
        var end = new PollEntry(child is { } id ? (int)syscall(OpenProcessCall, id, 0) : -1, Readable, 0);
        _ = poll(ref end, 1, (int)time.TotalMilliseconds);
        if (end.Descriptor >= 0)
        {
            _ = close(end.Descriptor);
        }
    }

    /// <returns>Null if the process has ended or is hidden.</returns>
    private static ProcessEntry? Read(int id)
    {
        try
        {
            var text = File.ReadAllText($"/proc/{id}/stat");
            // The name comes first, in parentheses, and can contain any character.
            var (start, end) = (text.IndexOf('(', StringComparison.Ordinal) + 1, text.LastIndexOf(')'));
            return text[(end + 1)..].Split(' ', 8)
                is [_, _, var parent, var group, _, var terminal, var foreground, _]
                ? new(id, text[start..end], Number(parent), Number(group), terminal != "0", foreground == group)
                : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }

        static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int prctl(int option, nint value, nint third, nint fourth, nint fifth);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int prctl(int option, string value, nint third, nint fourth, nint fifth);

    [LibraryImport("libc")]
    private static partial int waitpid(int process, out int status, int options);

    [LibraryImport("libc")]
    private static partial nint syscall(nint number, nint first, nint second);

    [LibraryImport("libc")]
    private static partial int poll(ref PollEntry entries, nuint count, int milliseconds);

    [LibraryImport("libc")]
    private static partial int close(int descriptor);

    private readonly record struct PollEntry(int Descriptor, short Wanted, short Happened);
}
