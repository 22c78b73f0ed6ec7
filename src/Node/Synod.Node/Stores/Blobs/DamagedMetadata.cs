using Synod.Blobs.Maintenance;
using Synod.Contracts.Messages;
using Synod.Node.Backup;
using Synod.Node.Stores.Registers;

namespace Synod.Node.Stores.Blobs;

/// <summary>
/// Takes the sound registers out of damaged records of a backup. A small object has its content in its register, so
/// without this one wrong bit there would cost the whole store.
/// </summary>
internal sealed class DamagedMetadata(ArchiveReader archive)
{
    /// <summary>The damaged records wait in memory, because their sums come at the end of the store.</summary>
    private const int RecordsMax = 64;

    /// <summary>By their places among the records of registers.</summary>
    private readonly Dictionary<int, byte[]> _damaged = [];
    private int _records;

    /// <summary>Call it for each record of registers, also for a skipped one.</summary>
    public void Note()
    {
        if (archive.Kind == RecordKind.Skipped)
        {
            archive.RequireDespiteDamage(_damaged.Count < RecordsMax);
            _damaged[_records] = archive.Record.ToArray();
        }
        _records++;
    }

    /// <summary>Reads the sums, from the present record on. It names each object whose register is damaged.</summary>
    /// <param name="keep">Gets each sound register of the damaged records.</param>
    /// <exception cref="Hosting.Backup.BackupException">The damage is not only in the registers of objects.</exception>
    public void Salvage(Action<SavedRegister> keep)
    {
        for (var place = 0; archive.StatedKind == RegisterRecords.Sums; archive.Next())
        {
            if (archive.Kind != RecordKind.Skipped && _damaged.Remove(place, out var record))
            {
                Salvage(new ByteReader(record), new ByteReader(archive.Record), keep);
            }
            place++;
        }
        archive.RequireDespiteDamage(_damaged.Count == 0);
    }

    private void Salvage(ByteReader registers, ByteReader sums, Action<SavedRegister> keep)
    {
        while (!sums.IsAtEnd)
        {
            var register = SavedRegister.Read(ref registers);
            var (keySum, wholeSum) = (sums.U32(), sums.U32());
            archive.RequireDespiteDamage(!registers.IsBad && !sums.IsBad && register.KeySum == keySum);
            if (register.WholeSum == wholeSum)
            {
                keep(register);
                continue;
            }
            var name = BlobExport.NameOfObject(register.Key.Span);
            archive.RequireDespiteDamage(name is not null);
            archive.Lost.Add(name!);
        }
    }
}
