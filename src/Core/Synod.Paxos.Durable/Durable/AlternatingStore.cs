using Synod.Paxos;
using Synod.Storage.Disks;
using Synod.Storage.Format;
using Synod.Storage.Identity;

namespace Synod.Storage.Durable;

/// <summary>
/// A small store for the durable state of single-decree Paxos, or for any other small state that is saved as a whole.
/// It keeps the two latest saves in two files.
/// </summary>
/// <remarks>
/// <para>
/// Each save creates a new file with its serial number in the name. The file exists completely or not at all. The
/// oldest file is deleted only after the new one is durable. So no save, successful or failed, changes a good copy.
/// </para>
/// <para>
/// A crash never leaves a partial file, so a damaged file means that the medium changed bytes. If the newest file is
/// damaged, the latest promise is lost. The older state must not be used instead, so the store refuses to open. The
/// serial numbers in the names show which file is the newest, even if its content is damaged. Damage to the older file
/// does no harm.
/// </para>
/// <para>
/// After a failed save the store saves nothing more, because only a restart can find out what the medium contains.
/// </para>
/// </remarks>
public sealed class AlternatingStore
{
    private readonly IDisk _disk;
    private readonly string _prefix;
    private readonly SortedSet<ulong> _files = [];
    private ReadOnlyMemory<byte> _saving;
    private ulong _requestId;
    private ulong _saveRequest;
    private ulong _deletion;

    /// <summary>Opens the store and reads the state.</summary>
    /// <param name="disk">The data directory.</param>
    /// <param name="name">The prefix of the file names. No other file name may start with it and a dash.</param>
    /// <exception cref="DirectoryRefusedException">
    /// The newest file is damaged, missing, or has an unknown format. The message contains the remedy.
    /// </exception>
    public AlternatingStore(FileDisk disk, string name)
        : this((IDisk)disk, name)
    {
    }

    internal AlternatingStore(IDisk disk, string name)
    {
        _disk = disk;
        _prefix = name + "-";
        foreach (var file in disk.List())
        {
            if (NumberedName.TryParse(_prefix, file, out var serial))
            {
                _files.Add(serial);
            }
        }
        if (_files.Count > 0)
        {
            Recover();
        }
    }

    /// <summary>The latest saved state; null before the first save.</summary>
    public ReadOnlyMemory<byte>? State { get; private set; }

    /// <summary>The serial number of <see cref="State"/>; 0 before the first save.</summary>
    internal ulong Serial { get; private set; }

    /// <summary>Whether a save is in progress.</summary>
    internal bool IsSaving => _saveRequest != 0;

    /// <summary>Why a save failed, or null. After a failure the store saves nothing more.</summary>
    internal string? Fault { get; private set; }

    /// <summary>Starts a save, which <see cref="Turn"/> completes. There is one at a time.</summary>
    /// <param name="state">
    /// At most <see cref="StateRecord.StateBytesMax"/> bytes. They must not change afterwards.
    /// </param>
    internal void BeginSave(ReadOnlyMemory<byte> state)
    {
        Check.That(!IsSaving && Fault is null);
        Check.That(state.Length <= StateRecord.StateBytesMax);
        var serial = checked(Serial + 1);
        _saving = state;
        _saveRequest = ++_requestId;
        _disk.Submit(new DiskRequest(
            _saveRequest, DiskOperation.ReplaceWhole, NameOf(serial), 0, StateRecord.Write(serial, state.Span), 0));
    }

    /// <summary>Processes completions of the disk.</summary>
    /// <returns>True if no save is in progress any more; see <see cref="Fault"/>.</returns>
    internal bool Turn()
    {
        while (_disk.TryTakeCompletion(out var completion))
        {
            var isSave = completion.Id == _saveRequest;
            if (isSave)
            {
                _saveRequest = 0;
            }
            if (completion.Error is not null)
            {
                Fault ??= $"The state could not be saved: {completion.Error}.";
            }
            else if (isSave)
            {
                // Not earlier: until the save is durable, the previous file is the state.
                (State, Serial) = (_saving, Serial + 1);
                _files.Add(Serial);
            }
            if (completion.Id == _deletion)
            {
                _deletion = 0;
            }
            DeleteOldest();
        }
        return !IsSaving;
    }

    /// <summary>Saves, and returns when the state would survive a power failure.</summary>
    /// <param name="state">At most 1 MiB. The bytes are copied.</param>
    /// <exception cref="DirectoryRefusedException">The disk has failed, in this save or in an earlier one.</exception>
    public void Save(ReadOnlyMemory<byte> state) => Save(state, wait: () => _disk.TryWait());

    /// <summary>Saves and waits until the save is complete.</summary>
    /// <param name="state">At most 1 MiB. The bytes are copied.</param>
    /// <param name="wait">Called repeatedly until the disk has completed the request.</param>
    /// <exception cref="DirectoryRefusedException">The disk has failed, in this save or in an earlier one.</exception>
    public void Save(ReadOnlyMemory<byte> state, Action wait)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(state.Length, StateRecord.StateBytesMax);
        ThrowIfFailed();
        BeginSave(state.ToArray());
        // No request stays open, because another store on the same disk would take its completion.
        while (!Turn() || _deletion != 0)
        {
            wait();
        }
        ThrowIfFailed();
    }

    private void ThrowIfFailed()
    {
        if (Fault is not null)
        {
            throw new DirectoryRefusedException(Fault);
        }
    }

    private void Recover()
    {
        Serial = _files.Max;
        // The serials of the kept files are consecutive. Otherwise a file was deleted from outside, perhaps the newest.
        var isWhole = _files.Max - _files.Min + 1 == (ulong)_files.Count && (_files.Count > 1 || Serial == 1);
        if (!isWhole)
        {
            throw new DirectoryRefusedException(
                $"One of the state files {_prefix}* is missing. It may have contained the latest promise."
                + " Keep a copy of the directory and replace the member.");
        }
        var name = NameOf(Serial);
        var verdict = StateRecord.Read(Read(name), out var serial, out var state);
        if (verdict == StateVerdict.Intact && serial == Serial)
        {
            State = state;
            return;
        }
        throw new DirectoryRefusedException(verdict == StateVerdict.OtherFormat
            ? $"The state file {name} has a format that this version of Synod does not know."
                + " Start the version that wrote it."
            : $"The newest state file, {name}, is damaged. An older state could break a promise, so it is not used."
                + " Keep a copy of the directory and replace the member.");
    }

    private byte[] Read(string name)
    {
        try
        {
            // One byte more than the longest record, so that a longer file is recognised as damaged.
            const int readMax = StateRecord.HeaderBytes + StateRecord.StateBytesMax + 1;
            var bytes = new byte[Math.Min(_disk.LengthOf(name), readMax)];
            return bytes[.._disk.Read(name, 0, bytes)];
        }
        catch (IOException e)
        {
            throw new DirectoryRefusedException(
                $"The newest state file, {name}, cannot be read: {e.Message}. Replace the disk and the member.");
        }
    }

    /// <summary>
    /// Deletes one file at a time, and none after a failed deletion. Otherwise the serials of the remaining files would
    /// have a gap, which looks like a lost file.
    /// </summary>
    private void DeleteOldest()
    {
        if (_files.Count > 2 && _deletion == 0 && Fault is null)
        {
            var name = NameOf(_files.Min);
            _files.Remove(_files.Min);
            _deletion = ++_requestId;
            _disk.Submit(new DiskRequest(_deletion, DiskOperation.Delete, name, 0, default, 0));
        }
    }

    private string NameOf(ulong serial) => NumberedName.Of(_prefix, serial);
}
