using System.Runtime.CompilerServices;
using Synod.Contracts.Memory;
using Synod.Paxos;

namespace Synod.KeyValue.Versions;

/// <summary>
/// The versions of all keys, addressed by number. Most versions have no lease and small numbers, and need only a
/// record. The others also have an extension.
/// </summary>
internal sealed class VersionTable
{
    private const int ChunkLog = 11;
    private const int ExtensionChunkLog = 9;

    private readonly StructTable<VersionRecord> _records = new(ChunkLog);
    private readonly StructTable<VersionExtension> _extensions = new(ExtensionChunkLog);
    private uint _free;
    private uint _freeExtension;

    public ref VersionRecord this[uint number] => ref _records[number];

    /// <summary>The number after the last record, free or not.</summary>
    public uint End => _records.End;

    public int Arrays => _records.Arrays + _extensions.Arrays;

    public long AllocatedBytes => _records.AllocatedBytes + _extensions.AllocatedBytes;

    public long UsedBytes { get; private set; }

    /// <summary>Counts the <see cref="Apply.StoreWork"/> of all reads. It is not replicated.</summary>
    public long Steps { get; set; }

    /// <summary>The bytes of a version in this table.</summary>
    public static int SizeOf(in VersionRecord record) =>
        Unsafe.SizeOf<VersionRecord>() + (record.Extension != 0 ? Unsafe.SizeOf<VersionExtension>() : 0);

    /// <summary>Adds a version. The caller sets its key, its value and its previous version.</summary>
    public uint Add(in VersionNumbers numbers)
    {
        var number = _free != 0 ? _free : _records.Add();
        ref var record = ref _records[number];
        _free = record.Previous; // A new record is zeroed.
        var age = numbers.Version == 0 ? 0 : unchecked((ulong)(numbers.ModRevision - numbers.CreateRevision));
        var puts = (ulong)numbers.Version;
        record = new VersionRecord
        {
            ModRevision = numbers.ModRevision,
            Age = (uint)age,
            Puts = (uint)Math.Min(puts, uint.MaxValue),
            Extension = numbers.Lease != 0 || age > uint.MaxValue || puts > uint.MaxValue ? Extend(in numbers) : 0,
        };
        UsedBytes += SizeOf(in record);
        return number;
    }

    /// <summary>Frees a number. Nothing may refer to it.</summary>
    public void Free(uint number)
    {
        ref var record = ref _records[number];
        UsedBytes -= SizeOf(in record);
        if (record.Extension != 0)
        {
            _extensions[record.Extension] = new VersionExtension { NextFree = _freeExtension };
            _freeExtension = record.Extension;
        }
        record = new VersionRecord { Previous = _free };
        _free = number;
    }

    /// <summary>Adds a count to all revisions above one. No reader may hold a version.</summary>
    public void MoveRevisions(long above, long count)
    {
        for (var number = 1u; number < End; number++)
        {
            ref var record = ref _records[number];
            if (record.ModRevision > above)
            {
                var (modified, created, version, lease) = NumbersOf(in record);
                created += created > above ? count : 0;
                record.ModRevision = modified + count;
                if (record.Extension != 0)
                {
                    _extensions[record.Extension].CreateRevision = created;
                }
                else if (!record.IsDeleted)
                {
                    // The age may no longer fit into the record.
                    var extension = Extend(new VersionNumbers(record.ModRevision, created, version, lease));
                    var isInFile = record.IsInFile;
                    record = record with { Extension = extension, IsInFile = isInFile };
                    UsedBytes += Unsafe.SizeOf<VersionExtension>();
                }
            }
        }
    }

    public VersionNumbers NumbersOf(in VersionRecord record)
    {
        if (record.Extension == 0)
        {
            return new(record.ModRevision, record.IsDeleted ? 0 : record.ModRevision - record.Age, record.Puts, 0);
        }
        ref var extension = ref _extensions[record.Extension];
        return new(record.ModRevision, extension.CreateRevision, extension.Version, extension.Lease);
    }

    /// <summary>The lease of a version, or 0.</summary>
    public long LeaseOf(uint number) => NumbersOf(in _records[number]).Lease;

    /// <summary>Whether a version is in the list of a lease.</summary>
    public bool IsAttached(uint number) => _records[number].Extension != 0 && AttachmentOf(number) != 0;

    /// <summary>The <see cref="VersionExtension.Attachment"/> of a version that has a lease.</summary>
    public ref uint AttachmentOf(uint number)
    {
        var extension = _records[number].Extension;
        Check.That(extension != 0);
        return ref _extensions[extension].Attachment;
    }

    /// <summary>
    /// The version that a read at <paramref name="revision"/> sees, or 0 if the key did not exist then.
    /// </summary>
    /// <param name="newest">The newest version of the key.</param>
    /// <param name="revision">The revision of the read.</param>
    public uint At(uint newest, long revision)
    {
        var number = newest;
        while (number != 0)
        {
            ref var record = ref _records[number];
            if (record.ModRevision <= revision)
            {
                return record.IsDeleted ? 0 : number;
            }
            number = record.Previous;
            Steps++;
        }
        return 0;
    }

    private uint Extend(in VersionNumbers numbers)
    {
        var number = _freeExtension != 0 ? _freeExtension : _extensions.Add();
        ref var extension = ref _extensions[number];
        _freeExtension = extension.NextFree;
        extension = new VersionExtension
        {
            CreateRevision = numbers.CreateRevision,
            Version = numbers.Version,
            Lease = numbers.Lease,
        };
        return number;
    }
}
