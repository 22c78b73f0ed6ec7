using System.Globalization;
using System.Text.RegularExpressions;

namespace Synod.EndToEnd.Tests.Disks;

internal enum FileCallKind
{
    Write,
    Sync,
    Rename,
    Delete,
}

/// <summary>A successful system call. Calls of other threads can lie between its first and its last line.</summary>
/// <param name="Thread">The calling thread.</param>
/// <param name="Kind">What it does.</param>
/// <param name="Path">The file or directory.</param>
/// <param name="NewPath">The target of a rename.</param>
/// <param name="Began">The line at which the call began.</param>
/// <param name="Ended">The line at which it returned.</param>
internal sealed record FileCall(int Thread, FileCallKind Kind, string Path, string NewPath, int Began, int Ended);

/// <summary>Records with strace how a process changes files, and reads that record.</summary>
internal static partial class FileCallTrace
{
    private const string Unfinished = " <unfinished ...>";
    private const string Resumed = " resumed>";

    /// <summary>
    /// Some processors lack the calls with a question mark. Each thread begins with <c>set_robust_list</c>. Until its
    /// first traced call, strace can stop it at every call, which can starve it while the collector waits for it.
    /// </summary>
    private const string Calls = "write,writev,pwrite64,pwritev,pwritev2,ftruncate,fallocate,fsync,fdatasync,"
        + "?rename,?renameat,renameat2,?link,linkat,?unlink,unlinkat,set_robust_list";

    /// <summary>The program after these words keeps its process id. Each start appends to the file.</summary>
    public static string[] Launcher(string file)
    {
        RunningCommand.Need("strace", "strace");
        return ["strace", "-D", "-f", "-qq", "-y", "-s0", "--seccomp-bpf", "-e", $"trace={Calls}", "-A", "-o", file];
    }

    /// <summary>The calls below a directory, in the order in which they began.</summary>
    public static List<FileCall> Read(IEnumerable<string> lines, string directory)
    {
        var calls = new List<FileCall>();
        var open = new Dictionary<int, (string Text, int Began)>();
        foreach (var (number, line) in lines.Index())
        {
            var words = line.Split(' ', 2, StringSplitOptions.TrimEntries);
            var thread = int.Parse(words[0], CultureInfo.InvariantCulture);
            var text = words[1];
            var began = number;
            if (text.EndsWith(Unfinished, StringComparison.Ordinal))
            {
                open[thread] = (text[..^Unfinished.Length], number);
                continue;
            }
            if (text.Split(Resumed) is [_, var rest] && open.Remove(thread, out var start))
            {
                text = start.Text + rest;
                began = start.Began;
            }
            if (Parse(thread, text, began, number) is { } call
                && call.Path.StartsWith(directory, StringComparison.Ordinal))
            {
                calls.Add(call);
            }
        }
        return [.. calls.OrderBy(static call => call.Began)];
    }

    private static FileCall? Parse(int thread, string text, int began, int ended)
    {
        if (SuccessfulCall().Match(text) is not { Success: true } call)
        {
            return null;
        }
        var kind = call.Groups["name"].Value switch
        {
            "fsync" or "fdatasync" => FileCallKind.Sync,
            "rename" or "renameat" or "renameat2" or "link" or "linkat" => FileCallKind.Rename,
            "unlink" or "unlinkat" => FileCallKind.Delete,
            _ => FileCallKind.Write,
        };
        var paths = (kind is FileCallKind.Write or FileCallKind.Sync ? Descriptor() : QuotedPath()).Matches(text);
        var newPath = kind == FileCallKind.Rename ? paths[1].Groups[1].Value : "";
        return paths.Count == 0 ? null : new FileCall(thread, kind, paths[0].Groups[1].Value, newPath, began, ended);
    }

    [GeneratedRegex(@"^(?<name>\w+)\(.*\) += \d+$")]
    private static partial Regex SuccessfulCall();

    [GeneratedRegex(@"\(\d+<([^>]*)>")]
    private static partial Regex Descriptor();

    [GeneratedRegex("\"([^\"]*)\"")]
    private static partial Regex QuotedPath();
}
