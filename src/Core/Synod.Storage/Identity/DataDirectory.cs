using System.Globalization;
using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Format;

namespace Synod.Storage.Identity;

/// <summary>
/// The identity of a data directory. It is stored in two files, which are written one after the other. A save is
/// complete when both are durable. So if one copy is damaged, the other one contains at least the last completed save.
/// </summary>
/// <remarks>The owner calls <see cref="Turn"/> until a save is complete.</remarks>
internal sealed class DataDirectory
{
    private const int FileBytesMax = 1 << 20;
    private const string Foreign = "it belongs to another data directory";

    private static readonly string[] s_files = ["identity", "identity-copy"];

    private readonly IDisk _disk;

    /// <summary>No save begins during <see cref="Verify"/>. Otherwise a repair could undo that save.</summary>
    private readonly Lock _verifying = new();
    private ulong _serial;
    private ulong _requestId;
    private int _copiesToWrite;
    private byte[] _bytes = [];
    private volatile DirectoryRecord? _next;
    private bool _lacksSpace;
    private bool _canWait;
    private bool _wasPostponed;

    /// <summary>Whether the node could vote with each readable copy. They differ at most in the member list.</summary>
    private readonly bool _isEachCopyEnough;

    /// <summary>Reads the identity of the directory.</summary>
    /// <exception cref="DirectoryRefusedException">
    /// The identity is missing, damaged, or has an unknown format.
    /// </exception>
    public DataDirectory(IDisk disk)
    {
        _disk = disk;
        var found = ReadBoth(disk);
        if (found.Any(static copy => copy is { Verdict: DirectoryText.Verdict.OtherFormat }))
        {
            throw new DirectoryRefusedException(
                "The data directory has a format that this version of Synod does not know."
                + " Start the version that wrote it, take a backup there (synod backup),"
                + " and restore it with this version (synod restore).");
        }
        foreach (var copy in found)
        {
            if (copy is { Record: not null } && (Record is null || copy.Value.Serial > _serial))
            {
                Record = copy.Value.Record;
                _serial = copy.Value.Serial;
            }
        }
        if (Record is null && (found.Any(static copy => copy is not null) || disk.List().Any(IsJournal)))
        {
            throw new DirectoryRefusedException(
                "The identity of the data directory is missing or both of its copies are damaged, although the"
                + " directory was in use. This node can no longer prove its identity.")
            {
                IsDamage = true,
            };
        }
        NeedsRepair = Record is not null
            && !found.All(copy => copy is { Verdict: DirectoryText.Verdict.Intact } && copy.Value.Serial == _serial);
        _isEachCopyEnough = found.All(static copy => copy is null or { Verdict: DirectoryText.Verdict.Damaged }
            or { Verdict: DirectoryText.Verdict.Intact, Record: { Active: true, JournalBegun: true } });
    }

    /// <summary>Raised with the <see cref="Fault"/>, on the owner's thread. An owner may go on unsaved.</summary>
    internal event Action<string>? SaveFailed;

    /// <summary>The identity; null in an empty directory.</summary>
    public DirectoryRecord? Record { get; private set; }

    /// <summary>
    /// Whether one copy is damaged, missing, outdated, or of an earlier format. The next save repairs it. It must
    /// complete before the journal is written, so that an earlier build refuses records that it does not know.
    /// </summary>
    public bool NeedsRepair { get; private set; }

    /// <summary>Whether a save is in progress.</summary>
    public bool IsSaving => _next is not null;

    /// <summary>Why a save failed, or null. After a failure nothing more is saved.</summary>
    public string? Fault { get; private set; }

    /// <summary>Verifies that the directory belongs to this cluster and this member, or is empty.</summary>
    /// <exception cref="DirectoryRefusedException">The directory belongs to another cluster or member.</exception>
    public void Expect(ulong clusterId, NodeId node, string name)
    {
        if (Record is null)
        {
            return;
        }
        if (Record.ClusterId != clusterId)
        {
            throw new DirectoryRefusedException(string.Create(
                CultureInfo.InvariantCulture,
                $"The data directory belongs to cluster {Record.ClusterId:x16}, not to {clusterId:x16}. Check the path "
                + $"of the directory, the list of initial members, and the cluster token."));
        }
        if (Record.Node != node || Record.Name != name)
        {
            throw new DirectoryRefusedException(
                $"The data directory belongs to member {Record.Node} \"{Record.Name}\", not to {node} \"{name}\". Check"
                + " the path of the directory and the name of the member.");
        }
    }

    /// <summary>Starts a save. There is one at a time.</summary>
    public void BeginSave(DirectoryRecord record) => BeginSave(record, canWait: false);

    /// <summary>If a save can wait, a full disk is no <see cref="Fault"/>. The owner repeats that save later.</summary>
    internal void BeginSave(DirectoryRecord record, bool canWait)
    {
        Check.That(!IsSaving && Fault is null);
        Check.That(Record is null || record.Identity == Record.Identity);
        lock (_verifying)
        {
            _next = record;
        }
        _bytes = DirectoryText.Write(record, checked(_serial + 1));
        _copiesToWrite = s_files.Length;
        _canWait = canWait;
        SubmitCopy();
    }

    /// <summary>Whether a save that can wait has found no space since the last call.</summary>
    internal bool TakePostponement()
    {
        var wasPostponed = _wasPostponed;
        _wasPostponed = false;
        return wasPostponed;
    }

    /// <summary>Processes completions of the disk.</summary>
    /// <returns>True if no save is in progress any more; see <see cref="Fault"/>.</returns>
    public bool Turn()
    {
        while (IsSaving && _disk.TryTakeCompletion(out var completion))
        {
            Check.That(completion.Id == _requestId);
            if (completion.OutOfSpace && _canWait)
            {
                _wasPostponed = true;
                _next = null;
                return true;
            }
            if (completion.Error is not null)
            {
                Fault = $"The identity of the data directory could not be saved: {completion.Error}.";
                (_next, _lacksSpace) = (null, completion.OutOfSpace);
                SaveFailed?.Invoke(Fault);
                return true;
            }
            _copiesToWrite--;
            if (_copiesToWrite > 0)
            {
                SubmitCopy();
                continue;
            }
            Record = _next;
            _serial++;
            _next = null;
            NeedsRepair = false;
        }
        return !IsSaving;
    }

    /// <summary>Saves and waits until the save is complete.</summary>
    /// <param name="record">The new content.</param>
    /// <param name="wait">Called repeatedly until the disk has completed the request.</param>
    /// <exception cref="DirectoryRefusedException">The disk failed.</exception>
    public void Save(DirectoryRecord record, Action wait)
    {
        BeginSave(record);
        while (!Turn())
        {
            wait();
        }
        if (Fault is not null)
        {
            throw new DirectoryRefusedException(Fault);
        }
    }

    /// <summary>
    /// Saves the identity again if it <see cref="NeedsRepair"/>. On a full disk, the repair of an established member
    /// is left to a later start, unless a copy has an earlier format.
    /// </summary>
    /// <inheritdoc cref="Save"/>
    public void Repair(Action wait)
    {
        try
        {
            if (NeedsRepair)
            {
                Save(Record!, wait);
            }
        }
        catch (DirectoryRefusedException) when (_lacksSpace && _isEachCopyEnough)
        {
            Fault = null;
        }
    }

    /// <summary>
    /// Reads both copies from the medium, and writes a damaged one again. Any thread may call it while the owner runs.
    /// Nothing is written if a copy belongs to another directory.
    /// </summary>
    /// <param name="disk">The caller's own handle on the directory.</param>
    /// <param name="wait">Called repeatedly until the disk has completed a request.</param>
    /// <returns>The damaged copies. Null during a save, or if there is no free file descriptor.</returns>
    public IReadOnlyList<IdentityDamage>? Verify(IDisk disk, Action wait)
    {
        lock (_verifying)
        {
            if (IsSaving || Record is null)
            {
                return null;
            }
            try
            {
                var copies = Array.ConvertAll(s_files, file => (File: file, Why: DamageOf(disk, file)));
                var isForeign = copies.Any(static copy => copy.Why == Foreign);
                return [.. copies.Where(static copy => copy.Why is not null).Select(copy => new IdentityDamage(
                    copy.File, copy.Why!,
                    isForeign ? "the directory has the files of another node" : Rewrite(disk, copy.File, wait)))];
            }
            catch (IOException e) when (DiskErrors.IsOutOfDescriptors(e))
            {
                return null;
            }
        }
    }

    private static bool IsJournal(string name) => name == SegmentName.MarkFile || SegmentName.TryParse(name, out _);

    private void SubmitCopy() => _disk.Submit(new DiskRequest(
        ++_requestId, DiskOperation.ReplaceWhole, s_files[^_copiesToWrite], 0, _bytes, 0));

    /// <summary>A failed save can leave a copy that is newer than <see cref="Record"/>. That is no damage.</summary>
    private string? DamageOf(IDisk disk, string file)
    {
        try
        {
            if (disk.List().Contains(file))
            {
                disk.DropCache(file);
            }
            return Read(disk, file) switch
            {
                null => "it is missing",
                { Verdict: DirectoryText.Verdict.Damaged } => "it does not match its checksum",
                { Record: var read } when read?.Identity != Record!.Identity => Foreign,
                { Serial: var serial } => serial < _serial ? "it is an old version" : null,
            };
        }
        catch (Exception e) when (
            e is UnauthorizedAccessException || (e is IOException failed && !DiskErrors.IsOutOfDescriptors(failed)))
        {
            return e.Message;
        }
    }

    /// <summary>The other copy stays as it is, because it can be the only sound one.</summary>
    private string? Rewrite(IDisk disk, string file, Action wait)
    {
        disk.Submit(new DiskRequest(1, DiskOperation.ReplaceWhole, file, 0, DirectoryText.Write(Record!, _serial), 0));
        DiskCompletion completion;
        while (!disk.TryTakeCompletion(out completion))
        {
            wait();
        }
        return completion.Error;
    }

    /// <summary>
    /// An unreadable copy counts as damaged only beside an intact one. Otherwise a passing error would cost a refill.
    /// </summary>
    private static (DirectoryText.Verdict Verdict, DirectoryRecord? Record, ulong Serial)?[] ReadBoth(IDisk disk)
    {
        var found = new (DirectoryText.Verdict Verdict, DirectoryRecord? Record, ulong Serial)?[s_files.Length];
        IOException? failure = null;
        for (var i = 0; i < found.Length; i++)
        {
            try
            {
                found[i] = Read(disk, s_files[i]);
            }
            catch (IOException e) when (!DiskErrors.IsOutOfDescriptors(e))
            {
                (found[i], failure) = ((DirectoryText.Verdict.Damaged, null, 0), e);
            }
        }
        return failure is null || found.Any(static copy => copy is { Record: not null }) ? found : throw failure;
    }

    private static (DirectoryText.Verdict Verdict, DirectoryRecord? Record, ulong Serial)? Read(IDisk disk, string name)
    {
        if (!disk.List().Contains(name))
        {
            return null;
        }
        try
        {
            var length = disk.LengthOf(name);
            if (length > FileBytesMax)
            {
                return (DirectoryText.Verdict.Damaged, null, 0);
            }
            var bytes = new byte[length];
            var count = disk.Read(name, 0, bytes);
            var verdict = DirectoryText.Read(bytes.AsSpan(0, count), out var record, out var serial);
            return (verdict, record, serial);
        }
        finally
        {
            disk.Close(name); // A save replaces the file, which Windows refuses while it is open.
        }
    }
}
