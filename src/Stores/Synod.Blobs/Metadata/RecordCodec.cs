using System.Text;
using Synod.Blobs.Chunks;
using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Blobs.Metadata;

/// <summary>The payloads of the registers. Each begins with the number of its format. An empty one deletes.</summary>
internal static class RecordCodec
{
    private const byte Format = 1;

    /// <summary>Only a payload with settings or grants has it. It begins with data format 5.</summary>
    private const byte SettingsFormat = 2;

    private delegate T ItemReader<T>(ref ByteReader r);

    public static ReadOnlyMemory<byte> Write(IReadOnlyList<ChunkId> chunks) =>
        Payload(w => Many(w, chunks, id => w.Bytes(id.ToBytes())));

    public static IReadOnlyList<ChunkId> ReadList(ReadOnlyMemory<byte> payload) =>
        Read(payload, static (ref r) => Many(ref r, ReadChunkId));

    public static ReadOnlyMemory<byte> Write(ulong number) => Payload(w => w.U64(number));

    public static ulong ReadNumber(ReadOnlyMemory<byte>? payload) =>
        payload is { } bytes ? Read(bytes, static (ref r) => r.U64()) : 0;

    public static ReadOnlyMemory<byte> Write(Bucket? bucket) => bucket is null ? default : Payload(w =>
    {
        Write(w, bucket.Name);
        w.U64(bucket.Id);
        w.I64(bucket.Created.ToUnixTimeMilliseconds());
        w.U8((byte)bucket.Versioning);
        w.U64(bucket.Deletion);
        Write(w, bucket.Tags);
        if (!bucket.Settings.IsEmpty)
        {
            w.U8((byte)bucket.Settings.Grants);
            Write(w, bucket.Settings.Documents);
            Many(w, bucket.Settings.Lifecycle, rule => Write(w, rule));
        }
    }, bucket.Settings.IsEmpty ? Format : SettingsFormat);

    public static Bucket? ReadBucket(ReadOnlyMemory<byte>? payload) => payload is not { } bytes
        ? null
        : Read(bytes, (ref r) => new Bucket(Text(ref r), r.U64(), Time(ref r))
        {
            Versioning = (Versioning)r.U8(),
            Deletion = r.U64(),
            Tags = Fields(ref r),
            Settings = bytes.Span[0] == Format ? BucketSettings.None : new BucketSettings
            {
                Grants = (Grants)r.U8(),
                Documents = Fields(ref r),
                Lifecycle = Many(ref r, ReadRule),
            },
        }, bytes.Span is [SettingsFormat, ..] ? SettingsFormat : Format);

    public static ReadOnlyMemory<byte> WriteAccessKeys(IReadOnlyList<AccessKey> keys) =>
        keys.Count == 0 ? default : Payload(w =>
        {
            Many(w, keys, key =>
            {
                w.U64(key.Id);
                w.U64(key.PasswordStamp);
                w.I64(key.Created.ToUnixTimeMilliseconds());
                Write(w, key.Label);
            });
            // Up to data format 8, the record ends here.
            foreach (var key in keys.Any(static key => key.Certificate != 0) ? keys : [])
            {
                w.U64(key.Certificate);
            }
        }, SettingsFormat);

    public static IReadOnlyList<AccessKey> ReadAccessKeys(ReadOnlyMemory<byte>? payload) => payload is not { } bytes
        ? []
        : Read(bytes, static (ref r) =>
        {
            var keys = Many(ref r, static (ref r) => new AccessKey(r.U64(), r.U64(), Time(ref r), Text(ref r)))
                .ToArray();
            var hasCertificates = !r.IsAtEnd;
            for (var i = 0; hasCertificates && i < keys.Length; i++)
            {
                keys[i] = keys[i] with { Certificate = r.U64() };
            }
            return keys;
        }, SettingsFormat);

    /// <summary>Reads a number as a time. Returns null for other bytes, which a faulty peer can send.</summary>
    public static DateTimeOffset? TryReadTicks(ReadOnlyMemory<byte> payload) =>
        payload.Span is [Format, _, _, _, _, _, _, _, _] && ReadNumber(payload) is var ticks
        && ticks < (ulong)DateTimeOffset.MaxValue.AddYears(-100).UtcTicks
            ? new DateTimeOffset((long)ticks, TimeSpan.Zero)
            : null;

    public static ReadOnlyMemory<byte> Write(ObjectRecord record) =>
        record is { Versions: [], Multiparts: [], Running: [] } ? default : Payload(w =>
        {
            Many(w, record.Versions, version => Write(w, version));
            Many(w, record.Multiparts, upload => Write(w, upload));
            Many(w, record.Running, upload =>
            {
                w.U64(upload.Blob);
                w.U32(upload.Node.Number);
                w.U64(upload.ConfigurationMin);
            });
            if (HasGrants(record))
            {
                foreach (var version in VersionsAndDrafts(record))
                {
                    w.U8((byte)version.Grants);
                }
            }
        }, HasGrants(record) ? SettingsFormat : Format);

    /// <summary>Whether a payload is the record of an object with no version and no multipart upload.</summary>
    public static bool HasOnlyUploads(ReadOnlySpan<byte> payload) => payload is [Format, 0, 0, 0, 0, 0, 0, 0, 0, _, ..];

    /// <summary>Whether the record of an object has an open multipart upload, or cannot be read.</summary>
    public static bool MayHaveMultiparts(ReadOnlySpan<byte> payload)
    {
        var r = ByteReader.Over(payload);
        var isKnown = r.U8() is Format or SettingsFormat;
        for (var left = r.U32(); left > 0 && !r.IsBad; left--)
        {
            SkipVersion(ref r);
        }
        return !isKnown || r.U32() > 0 || r.IsBad;
    }

    public static ObjectRecord ReadObject(ReadOnlyMemory<byte>? payload) => payload is not { } bytes
        ? ObjectRecord.Empty
        : bytes.Span is not [SettingsFormat, ..] ? Read(bytes, ReadRecord)
        : Read(bytes, ReadRecordWithGrants, SettingsFormat) is var record && HasGrants(record) ? record
        : throw UnknownFormat();

    private static ObjectRecord ReadRecord(ref ByteReader r) => new()
    {
        Versions = Many(ref r, ReadVersion),
        Multiparts = Many(ref r, ReadMultipart),
        Running = Many(ref r, static (ref r) => new RunningUpload(r.U64(), new NodeId(r.U32()), r.U64())),
    };

    private static ObjectRecord ReadRecordWithGrants(ref ByteReader r)
    {
        var record = ReadRecord(ref r);
        List<ObjectVersion> all = [];
        foreach (var version in VersionsAndDrafts(record))
        {
            all.Add(version with { Grants = (Grants)r.U8() });
        }
        var count = record.Versions.Count;
        return record with
        {
            Versions = all[..count],
            Multiparts = [.. record.Multiparts.Select((upload, place) => upload with { Draft = all[count + place] })],
        };
    }

    private static IEnumerable<ObjectVersion> VersionsAndDrafts(ObjectRecord record) =>
        record.Versions.Concat(record.Multiparts.Select(static upload => upload.Draft));

    private static bool HasGrants(ObjectRecord record) =>
        VersionsAndDrafts(record).Any(static version => version.Grants != Grants.None);

    private static void Write(ByteWriter w, LifecycleRule rule)
    {
        Write(w, rule.Id);
        Write(w, rule.Prefix);
        Write(w, rule.Tags);
        w.I64(rule.BytesMin);
        w.I64(rule.BytesMax);
        w.U32((uint)rule.Days);
        Many<DateTimeOffset>(w, rule.Date is { } date ? [date] : [], each => w.I64(each.ToUnixTimeMilliseconds()));
        w.U8(rule.RemovesLoneMarkers ? (byte)1 : (byte)0);
        w.U32((uint)rule.NoncurrentDays);
        w.U32((uint)rule.NoncurrentKept);
        w.U32((uint)rule.UploadDays);
    }

    private static LifecycleRule ReadRule(ref ByteReader r) => new(Text(ref r))
    {
        Prefix = Text(ref r),
        Tags = Fields(ref r),
        BytesMin = r.I64(),
        BytesMax = r.I64(),
        Days = (int)r.U32(),
        Date = Many(ref r, Time) is [var date] ? date : null,
        RemovesLoneMarkers = r.Flag(),
        NoncurrentDays = (int)r.U32(),
        NoncurrentKept = (int)r.U32(),
        UploadDays = (int)r.U32(),
    };

    private static void Write(ByteWriter w, ObjectVersion version)
    {
        Write(w, version.Id);
        w.I64(version.Modified.ToUnixTimeMilliseconds());
        Write(w, version.ETag);
        w.Bytes(version.Inline.Span);
        Many(w, version.Extents, extent => Write(w, extent));
        Write(w, version.Headers);
        Write(w, version.Tags);
        Write(w, version.UploadId);
    }

    private static ObjectVersion ReadVersion(ref ByteReader r) => new(Text(ref r), Time(ref r))
    {
        ETag = Text(ref r),
        Inline = r.Bytes(),
        Extents = Many(ref r, ReadExtent),
        Headers = Fields(ref r),
        Tags = Fields(ref r),
        UploadId = Text(ref r),
    };

    /// <summary>Passes the fields of <see cref="ReadVersion"/> without an allocation.</summary>
    private static void SkipVersion(ref ByteReader r)
    {
        SkipTexts(ref r, 1); // Id
        r.I64();
        SkipTexts(ref r, 2); // ETag and Inline
        for (var left = r.U32(); left > 0 && !r.IsBad; left--)
        {
            ReadExtent(ref r);
        }
        SkipTexts(ref r, 2L * r.U32()); // Headers
        SkipTexts(ref r, 2L * r.U32()); // Tags
        SkipTexts(ref r, 1); // UploadId
    }

    private static void SkipTexts(ref ByteReader r, long count)
    {
        for (; count > 0 && !r.IsBad; count--)
        {
            r.Skip((int)Math.Min(r.U32(), int.MaxValue));
        }
    }

    /// <summary>
    /// A draft has no content, so its list of extents holds the fingerprints, each with the blob of its part. A node
    /// that does not know them keeps the list, and replaces it at the completion.
    /// </summary>
    private static void Write(ByteWriter w, Multipart upload)
    {
        var fingerprints = upload.Parts.Where(static part => part.ChecksumFingerprint != 0)
            .Select(static part => new Extent(part.Extent.Blob, unchecked((long)part.ChecksumFingerprint)));
        Write(w, upload.Draft with { Extents = [.. fingerprints] });
        Many(w, upload.Parts, part => Write(w, part));
    }

    private static Multipart ReadMultipart(ref ByteReader r)
    {
        var draft = ReadVersion(ref r);
        var fingerprints = draft.Extents
            .ToLookup(static entry => entry.Blob, static entry => unchecked((ulong)entry.Size));
        var parts = Many(ref r, ReadPart)
            .Select(part => part with { ChecksumFingerprint = fingerprints[part.Extent.Blob].FirstOrDefault() });
        return new Multipart(draft with { Extents = [] }, [.. parts]);
    }

    private static void Write(ByteWriter w, Part part)
    {
        w.U32((uint)part.Number);
        Write(w, part.Extent);
        Write(w, part.ETag);
        w.I64(part.Modified.ToUnixTimeMilliseconds());
    }

    private static Part ReadPart(ref ByteReader r) => new((int)r.U32(), ReadExtent(ref r), Text(ref r), Time(ref r));

    private static void Write(ByteWriter w, Extent extent)
    {
        w.U64(extent.Blob);
        w.I64(extent.Size);
    }

    private static Extent ReadExtent(ref ByteReader r) => new(r.U64(), r.I64());

    private static void Write(ByteWriter w, IReadOnlyList<Field> fields) => Many(w, fields, field =>
    {
        Write(w, field.Name);
        Write(w, field.Value);
    });

    private static List<Field> Fields(ref ByteReader r) =>
        Many(ref r, static (ref r) => new Field(Text(ref r), Text(ref r)));

    private static void Write(ByteWriter w, string text) => w.Bytes(Encoding.UTF8.GetBytes(text));

    private static string Text(ref ByteReader r) => Encoding.UTF8.GetString(r.Bytes().Span);

    private static ChunkId ReadChunkId(ref ByteReader r) =>
        r.Bytes() is { Length: ChunkId.Bytes } bytes ? ChunkId.Read(bytes.Span) : throw UnknownFormat();

    private static DateTimeOffset Time(ref ByteReader r) =>
        r.I64() is var time && time >= DateTimeOffset.MinValue.ToUnixTimeMilliseconds()
        && time <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(time)
            : throw UnknownFormat();

    private static void Many<T>(ByteWriter w, IReadOnlyList<T> items, Action<T> write)
    {
        w.U32((uint)items.Count);
        foreach (var item in items)
        {
            write(item);
        }
    }

    private static List<T> Many<T>(ref ByteReader r, ItemReader<T> read)
    {
        List<T> items = [];
        for (var left = r.U32(); left > 0 && !r.IsBad; left--)
        {
            items.Add(read(ref r));
        }
        return items;
    }

    private static ReadOnlyMemory<byte> Payload(Action<ByteWriter> write, byte format = Format)
    {
        var writer = new ByteWriter(256);
        writer.U8(format);
        write(writer);
        return writer.Memory;
    }

    /// <summary>An unknown format fails the operation, because a collector must not overlook references.</summary>
    private static T Read<T>(ReadOnlyMemory<byte> payload, ItemReader<T> read, byte format = Format)
    {
        var reader = new ByteReader(payload);
        return reader.U8() == format && read(ref reader) is var result && !reader.IsBad && reader.IsAtEnd
            ? result
            : throw UnknownFormat();
    }

    private static BlobException UnknownFormat() =>
        new(BlobFailure.Unavailable, "Metadata has an unknown format; upgrade this node.");
}
