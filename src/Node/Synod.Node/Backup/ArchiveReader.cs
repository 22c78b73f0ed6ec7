using Synod.Contracts.Messages;
using Synod.Engine.Lifecycle;
using Synod.Hosting.Backup;
using Synod.Node.Stores;
using Synod.Paxos;
using Synod.Storage.Snapshots;

namespace Synod.Node.Backup;

/// <summary>
/// Reads the records of a backup, and checks each before it returns it. All members throw <see cref="BackupException"/>
/// for a cut or damaged backup.
/// </summary>
internal sealed class ArchiveReader(Stream source, Action<BackupProgress>? progress, CancellationToken cancellation)
{
    private const int KindAt = 4;
    private const int FormatAt = 5;

    private readonly ByteWriter _chunk = new();
    private readonly ByteWriter _joined = new();
    private readonly List<SavedStore> _stores = [];
    private uint _chain = SnapshotChunk.FirstChain;
    private long _bytes;
    private RestoreChoices? _choices;

    /// <summary>After a skipped record: the chain if the damage was in its checksum, and not in its content.</summary>
    private uint? _otherChain;
    private bool _hasSkipped;

    /// <summary>Whether damaged content of objects comes as <see cref="RecordKind.Skipped"/>.</summary>
    public bool SkipsDamage => _choices?.SkipsDamage == true;

    /// <summary>The objects that the summary names.</summary>
    public LostContent Lost { get; } = new();

    public ArchiveHeader Header { get; private set; } = null!;

    /// <summary>The kind of the present record.</summary>
    public RecordKind Kind { get; private set; }

    /// <summary>The kind that the present record has in the file, also if it is skipped.</summary>
    public RecordKind StatedKind => (RecordKind)_chunk.Span[KindAt];

    /// <summary>The present record, even if it is damaged. Its memory is used again for the next one.</summary>
    public ReadOnlyMemory<byte> Record { get; private set; }

    /// <summary>Where the present record begins, and the checksum of all before it.</summary>
    public (long Bytes, uint Chain) Place { get; private set; }

    /// <summary>Reads and checks the record at a <see cref="Place"/> of a backup that begins its stream.</summary>
    public static ReadOnlyMemory<byte> ReadAt(Stream source, (long Bytes, uint Chain) place)
    {
        source.Position = place.Bytes;
        var archive = new ArchiveReader(source, null, default) { _bytes = place.Bytes, _chain = place.Chain };
        archive.Next();
        return archive.Record;
    }

    /// <summary>Reads a whole backup.</summary>
    /// <param name="readStore">Begins at the first record of a store, and may stop anywhere up to its end.</param>
    /// <param name="choices">The stores and the damage that a restore passes over.</param>
    public BackupSummary ReadAll(Action<StoreName> readStore, RestoreChoices? choices = null)
    {
        _choices = choices;
        ReadHeader();
        foreach (var store in Header.Stores)
        {
            // A skipped record can have been the end of a store. Only the end of the file shows that it was not.
            if (!_hasSkipped && Header.Stores.Skip(_stores.Count).All(IsLeftOut))
            {
                return Summarize();
            }
            var began = _bytes;
            Next();
            if (!IsLeftOut(store))
            {
                readStore(store);
            }
            for (; Kind != RecordKind.StoreEnd; Next())
            {
                if (Kind == RecordKind.Loss && !IsLeftOut(store))
                {
                    Lost.Add(ArchiveHeader.Text(Record));
                }
            }
            _stores.Add(new SavedStore(store.Text, ArchiveHeader.Text(Record), _bytes - began));
        }
        return source.ReadByte() < 0 ? Summarize() : throw Damage("other data follows its end");
    }

    /// <summary>Moves to the next record.</summary>
    public void Next()
    {
        Place = (_bytes, _chain);
        _joined.Clear();
        while (true)
        {
            Record = ReadChunk();
            if (Kind == RecordKind.More || _joined.Length > 0)
            {
                Record.Span.CopyTo(_joined.Take(Record.Length));
                Record = _joined.Memory;
            }
            if (Kind == RecordKind.Failure)
            {
                var reason = ArchiveHeader.Text(Record);
                throw new BackupException($"the member has given up: {reason}")
                {
                    WasInterrupted = true,
                    WasTooSlow = reason.Contains(BackupException.TooSlowText, StringComparison.Ordinal),
                };
            }
            if (Kind != RecordKind.More)
            {
                return;
            }
        }
    }

    /// <summary>Refuses a record that has its checksum, but makes no sense.</summary>
    public void Require(bool isSound)
    {
        if (!isSound)
        {
            throw Damage($"the record that ends at byte {_bytes} makes no sense");
        }
    }

    /// <summary>Refuses a store whose skipped records have held more than the content of objects.</summary>
    public void RequireDespiteDamage(bool isRestorable)
    {
        if (!isRestorable)
        {
            var store = Header.Stores[_stores.Count];
            throw Damage($"the metadata of the store {store} does not match its checksums", AdviceToLeaveOut([store]));
        }
    }

    private static string AdviceToLeaveOut(IEnumerable<StoreName> stores) =>
        $", or restore the other stores with {string.Join(' ', stores.Select(static store => $"--without {store}"))}";

    private static BackupException Damage(string what, string orElse = "") =>
        new($"the backup is damaged: {what}. Take another copy{orElse}");

    private bool IsLeftOut(StoreName store) => _choices?.LeavesOut(store) == true;

    private BackupSummary Summarize() =>
        new(Header.Began, Header.Member, [.. _stores.Where((_, place) => !IsLeftOut(Header.Stores[place]))])
        {
            Warning = Lost.Warning,
        };

    private bool IsIntact()
    {
        var other = _otherChain;
        _otherChain = null;
        if (SnapshotChunk.IsIntact(_chunk.Span, ref _chain))
        {
            return true;
        }
        if (other is not { } chain || !SnapshotChunk.IsIntact(_chunk.Span, ref chain))
        {
            return false;
        }
        _chain = chain;
        return true;
    }

    /// <summary>Passes over the present chunk, which is damaged, or refuses the backup.</summary>
    private void Skip(bool hasLength)
    {
        var store = Header?.Stores[_stores.Count] ?? StoreName.Keys;
        var isContent = hasLength && StoreKinds.Of(store)!.CanLose(StatedKind) && HasItsKind();
        if (!(hasLength && IsLeftOut(store)) && !(isContent && SkipsDamage))
        {
            throw Damage(
                $"the record at byte {_bytes} does not match its checksum",
                store == StoreName.Keys ? ""
                : isContent ? ", or restore all but this content of an S3 object with --skip-damaged"
                : hasLength && StatedKind != RecordKind.StoreEnd && HasItsKind() ? AdviceToLeaveOut([store])
                : AdviceToLeaveOut(Header!.Stores.Skip(_stores.Count)));
        }
        var header = SnapshotChunk.BeginSum(_chunk.Span, _chain, out var stored);
        (_chain, _otherChain) = (stored, Crc32C.Of(_chunk.Span[SnapshotChunk.HeaderBytes..], header));
        (Kind, _bytes, _hasSkipped) = (RecordKind.Skipped, _bytes + _chunk.Length, true);
    }

    /// <summary>Whether the damage of the present chunk has spared its kind, as far as that can be told.</summary>
    private bool HasItsKind()
    {
        var chunk = _chunk.Span.ToArray();
        for (var kind = 0; kind <= byte.MaxValue; kind++)
        {
            var chain = _chain;
            chunk[KindAt] = (byte)kind;
            if (SnapshotChunk.IsIntact(chunk, ref chain))
            {
                return false;
            }
        }
        return chunk[FormatAt] == ArchiveHeader.FormatVersion;
    }

    private void ReadHeader()
    {
        Next();
        var header = ArchiveHeader.Read(Record);
        Require(Kind == RecordKind.Header && header?.Stores is [{ Number: 0 }, ..] stores
            && stores.DistinctBy(static store => store.Number).Count() == stores.Count
            && stores.Skip(1).DistinctBy(static store => (store.Text, store.HasLog)).Count() == stores.Count - 1);
        Header = header!.Stores.FirstOrDefault(static store => StoreKinds.Of(store) is null) is { } unknown
            ? throw new BackupException($"this version of Synod does not know the store {unknown}; use a newer one")
            : header;
    }

    private ReadOnlyMemory<byte> ReadChunk()
    {
        cancellation.ThrowIfCancellationRequested();
        _chunk.Clear();
        if (_bytes == 0)
        {
            ReadBeginning();
        }
        else
        {
            Read(SnapshotChunk.HeaderBytes);
        }
        var length = SnapshotChunk.LengthOf(_chunk.Span);
        if (length >= _chunk.Length)
        {
            Read(length - _chunk.Length);
        }
        if (length != _chunk.Length || !IsIntact())
        {
            Skip(hasLength: length == _chunk.Length);
            return _chunk.Memory[SnapshotChunk.HeaderBytes..];
        }
        if (_chunk.Span[FormatAt] is not ArchiveHeader.FormatVersion and var format)
        {
            throw new BackupException($"the backup has format {format}, which needs a newer version of Synod");
        }
        (Kind, _bytes) = (StatedKind, _bytes + length);
        if (Header is not null)
        {
            progress?.Invoke(new BackupProgress(Header.Stores[_stores.Count].Text, _bytes, Header.BytesEstimated));
        }
        return _chunk.Memory[SnapshotChunk.HeaderBytes..];
    }

    private void ReadBeginning()
    {
        var start = _chunk.Take(SnapshotChunk.HeaderBytes + ArchiveHeader.Magic.Length);
        start = start[..source.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)];
        if (!ArchiveHeader.Begins(start))
        {
            throw new BackupException(start switch
            {
                [] => "the backup is empty",
                [0x1f, 0x8b, ..] or [0x28, 0xb5, 0x2f, 0xfd, ..] or [0xfd, 0x37, 0x7a, ..] or [0x50, 0x4b, 3, 4, ..] =>
                    "the file is compressed; unpack it first",
                [.., 0xed, 0xda, 0x0c, 0xed] =>
                    "the file is a snapshot of the keys; use synod snapshot status or restore",
                _ => "the file is not a backup of Synod, or its beginning is damaged",
            });
        }
    }

    private void Read(int count)
    {
        var missing = count - source.ReadAtLeast(_chunk.Take(count), count, throwOnEndOfStream: false);
        if (missing > 0)
        {
            throw new BackupException(
                $"the backup is incomplete: it ends after {_bytes + _chunk.Length - missing} bytes")
            {
                WasInterrupted = true,
            };
        }
    }
}
