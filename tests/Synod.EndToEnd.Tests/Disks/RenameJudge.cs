namespace Synod.EndToEnd.Tests.Disks;

/// <summary>
/// Judges each rename in a trace of system calls. A power failure must leave the whole file or none under the new name,
/// and must not undo a name on which later work depends.
/// </summary>
internal static class RenameJudge
{
    public static List<string> Judge(List<FileCall> calls)
    {
        var violations = new List<string>();
        foreach (var rename in calls.Where(static call => call.Kind == FileCallKind.Rename))
        {
            if (!IsContentSynced(calls, rename))
            {
                violations.Add($"{rename.NewPath} gets its name without a sync after its last write");
            }
            var directory = Path.GetDirectoryName(rename.NewPath);
            var sync = calls.Find(
                call => call.Kind == FileCallKind.Sync && call.Path == directory && call.Began > rename.Ended);
            if (sync is null)
            {
                violations.Add($"the name {rename.NewPath} is never synced");
            }
            else if (calls.Find(call => DependsOn(call, rename) && call.Began < sync.Ended) is { } early)
            {
                violations.Add($"a {early.Kind} of {early.Path} precedes the sync of the name {rename.NewPath}");
            }
        }
        return violations;
    }

    /// <summary>A sync covers only the writes that have returned before it begins.</summary>
    private static bool IsContentSynced(List<FileCall> calls, FileCall rename)
    {
        var before = calls.FindAll(call => call.Path == rename.Path && call.Began < rename.Began);
        var written = before.Where(static call => call.Kind == FileCallKind.Write).MaxBy(static call => call.Ended);
        return written is null || before.Exists(
            call => call.Kind == FileCallKind.Sync && call.Began > written.Ended && call.Ended < rename.Began);
    }

    /// <summary>
    /// A trace does not show how threads tell each other. So every later write or deletion of the renaming thread
    /// counts, and every write to the file under its new name.
    /// </summary>
    private static bool DependsOn(FileCall call, FileCall rename) =>
        call.Began > rename.Ended && call.Kind is FileCallKind.Write or FileCallKind.Delete
        && (call.Thread == rename.Thread || call.Path == rename.NewPath);
}
