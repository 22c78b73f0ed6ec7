using Synod.Contracts;
using Synod.Registers.Expiry;
using Synod.Storage.Disks;
using Synod.Storage.Journals;
using Synod.Storage.Recovery;
using Synod.Storage.Snapshots;

namespace Synod.Registers.Storage;

/// <summary>
/// Restores the states of an acceptor: from the newest undamaged checkpoint, and from the records of the journal after
/// the one at which that checkpoint began.
/// </summary>
/// <param name="identity">The identity of the data directory.</param>
/// <param name="clockDriftMax">See <see cref="RegisterOptions.ClockDriftMax"/>.</param>
internal sealed class StateRecovery(DataIdentity identity, double clockDriftMax) : IRecordVisitor
{
    private const string WhatToDo = "This node may have lost promises, so it must not vote with these files.";

    private RegisterCarry _carry;
    private byte[] _record = [];

    /// <summary>The states.</summary>
    public RegisterTable Table { get; private set; } = new();

    /// <summary>Since when this node has known the time to live of each register.</summary>
    public ExpiryClock Expiries { get; private set; } = new(clockDriftMax);

    /// <summary>The ballot mark, the floor and the running time.</summary>
    public RegisterCarry Carry => _carry;

    /// <summary>The usable checkpoints, oldest first. Those before the newest were not read.</summary>
    public List<SnapshotFile> Found { get; } = [];

    /// <summary>The names of damaged checkpoints.</summary>
    public List<string> Damaged { get; } = [];

    /// <summary>What is wrong with the newest damaged checkpoint, or null.</summary>
    public string? Damage { get; private set; }

    /// <summary>The bytes of the records after the checkpoint.</summary>
    public long BytesReplayed { get; private set; }

    private SnapshotFile Newest => Found.Count > 0 ? Found[^1] : default;

    /// <summary>Reads the newest undamaged checkpoint. The next step is the recovery of the journal.</summary>
    public void ReadCheckpoint(IDisk disk)
    {
        var names = disk.List();
        var reader = new CheckpointReader(disk, identity);
        for (var i = names.Count - 1; i >= 0; i--)
        {
            if (!SnapshotName.TryParse(names[i], out var record))
            {
                continue;
            }
            var error = Found.Count > 0 ? null : reader.Read(record, Table, Expiries);
            if (error is null)
            {
                Found.Insert(0, new SnapshotFile(record, disk.LengthOf(names[i])));
                continue;
            }
            (Table, Expiries) = (new RegisterTable(), new ExpiryClock(clockDriftMax));
            Damaged.Add(names[i]);
            Damage ??= $"The checkpoint {names[i]} is not used: {error}.";
        }
    }

    /// <inheritdoc/>
    public void VisitCarry(ReadOnlySpan<byte> carry)
    {
        if (!RegisterCarry.TryRead(carry.ToArray(), out var read))
        {
            throw new JournalRefusedException(
                null,
                "The carry of the registers' journal was written by another version of Synod. Start that version.");
        }
        if (read.TrimmedUpTo > Newest.Slot.Number)
        {
            throw JournalRefusedException.Damage(
                $"The registers' journal begins after record {read.TrimmedUpTo}, and no undamaged checkpoint reaches so far"
                + $" (the best one ends at record {Newest.Slot}). {Damage} {WhatToDo}");
        }
        _carry = read;
    }

    /// <inheritdoc/>
    public void Visit(in JournalRecord record, ReadOnlySpan<byte> payload)
    {
        // The checkpoint contains the states of the records before it, but not their mark and floor.
        var isCovered = record.Number <= Newest.Slot.Number;
        BytesReplayed += isCovered ? 0 : payload.Length;
        if (_record.Length < payload.Length)
        {
            _record = new byte[Math.Max(payload.Length, 2 * _record.Length)];
        }
        payload.CopyTo(_record);
        if (record.Stream != RecordOutbox.Stream
            || !StateRecordCodec.TryApply(
                _record.AsMemory(0, payload.Length), isCovered ? null : Table, Expiries, ref _carry))
        {
            throw new JournalRefusedException(
                null,
                $"Record {record.Number} of the registers' journal is undamaged, but this version of Synod does not know its"
                + " format. Start the version that wrote it.");
        }
    }

    /// <inheritdoc/>
    public ReadOnlyMemory<byte> BuildCarry()
    {
        var writer = new Contracts.Messages.ByteWriter(64);
        _carry.Write(writer);
        return writer.Memory;
    }

    /// <summary>Checks that the journal reaches the checkpoint, after all records were visited.</summary>
    /// <param name="lastRecord">The number of the last record in the journal.</param>
    public void Complete(ulong lastRecord)
    {
        // If the node continued, it would reuse the numbers of the lost records. The next start would skip these new
        // records, because the checkpoint would seem to contain them.
        if (lastRecord < Newest.Slot.Number)
        {
            throw JournalRefusedException.Damage(
                $"The registers' journal ends at record {lastRecord}, but the newest checkpoint began after record"
                + $" {Newest.Slot}. A part of the journal is missing. {WhatToDo}");
        }
    }
}
