using Synod.Registers.Requests;
using Synod.Registers.Scans;

namespace Synod.Registers.Copies;

/// <summary>The part of a scan's result that an <see cref="OwnCopy"/> gives.</summary>
/// <param name="Found">See <see cref="ScanAttempt.Found"/>.</param>
/// <param name="Last">See <see cref="ScanAttempt.Last"/>.</param>
internal sealed record CopyPage(List<(ReadOnlyMemory<byte> Key, bool Exists)> Found, ReadOnlyMemory<byte>? Last)
{
    private const int KeysMax = 1024;

    /// <summary>How many keys a page examines.</summary>
    public static int CountOf(ScanRequest scan) => Math.Clamp(scan.CountMax, 1, KeysMax);
}

/// <summary>
/// A way to answer a scan from an <see cref="OwnCopy"/> (decision 0045). If no quorum confirms that copy, the scan runs
/// as an ordinary one. So the caller must be right with either result.
/// </summary>
internal abstract class ScanShortcut
{
    /// <summary>Called when the scan begins or begins again. Returns an earlier copy if that suffices.</summary>
    public virtual OwnCopy? Begin() => null;

    /// <summary>Unless <see cref="Begin"/> has returned the copy, no register has changed since it was made.</summary>
    public abstract CopyPage Answer(OwnCopy copy, ScanRequest scan);
}

/// <summary>
/// Counts the confirmed keys instead of listing them. The scan lists all others in one page, however long. Use it only
/// for the first page of whole groups.
/// </summary>
internal sealed class KeyTally : ScanShortcut
{
    /// <summary>For each group, the keys that the scan has left out; null if it has left out none.</summary>
    public KeyCount[]? Unlisted { get; private set; }

    public override OwnCopy? Begin()
    {
        Unlisted = null; // After a change of members, the scan can end as an ordinary one.
        return null;
    }

    public override CopyPage Answer(OwnCopy copy, ScanRequest scan)
    {
        Unlisted = copy.Acceptor.Index.CountWithout(copy.Doubtful);
        return new CopyPage([.. copy.Doubtful.Within(scan.Prefix, scan.From).Select(static key => (key, false))], null);
    }
}

/// <summary>Leaves out the confirmed keys that are not <see cref="IRegisterClasses.IsMarked"/>.</summary>
internal sealed class MarkedKeys : ScanShortcut
{
    public override CopyPage Answer(OwnCopy copy, ScanRequest scan) =>
        copy.PageOf(scan, copy.Acceptor.Index.Marked.Within(scan.Prefix, scan.From));
}

/// <summary>
/// Lets many scans and reads share one comparison. Each result is a chosen state from some moment after the first scan
/// began. So a later read can show an earlier moment than the read of another key before it.
/// </summary>
internal sealed class CopyWalk : ScanShortcut
{
    private OwnCopy? _copy;

    public override OwnCopy? Begin() => _copy;

    public override CopyPage Answer(OwnCopy copy, ScanRequest scan)
    {
        _copy = copy;
        List<ScanEntry> entries = [];
        copy.Acceptor.List(scan.Prefix.Span, scan.From.Span, CopyPage.CountOf(scan) + 1, int.MaxValue, entries);
        return copy.PageOf(scan, entries.Select(static entry => entry.Key));
    }

    /// <inheritdoc cref="OwnCopy.TryRead"/>
    public RegisterView? TryRead(ReadOnlyMemory<byte> key) => _copy?.TryRead(key);
}
