using System.Text;
using Synod.Blobs.Chunks;
using Synod.Contracts.Messages;
using Synod.Paxos;

namespace Synod.Blobs.Metadata;

/// <summary>The payloads of the registers. Each begins with the number of its format. An empty one deletes.</summary>
internal static class RecordCodec
{
    private const byte Format = 1;

    private delegate T ItemReader<T>(ref ByteReader r);

    public static ReadOnlyMemory<byte> Write(IReadOnlyList<ChunkId> chunks) =>
        Payload(w => Many(w, chunks, id => w.Bytes(id.ToBytes())));

    public static IReadOnlyList<ChunkId> ReadList(ReadOnlyMemory<byte> payload) =>
        Read(payload, static (ref r) => Many(ref r, static (ref r) => ChunkId.Read(r.Bytes().Span)));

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
    });

    public static Bucket? ReadBucket(ReadOnlyMemory<byte>? payload) => payload is not { } bytes
        ? null
        : Read(bytes, static (ref r) => new Bucket(Text(ref r), r.U64(), Time(ref r))
        {
            Versioning = (Versioning)r.U8(),
            Deletion = r.U64(),
            Tags = Fields(ref r),
        });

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
        });

    public static ObjectRecord ReadObject(ReadOnlyMemory<byte>? payload) => payload is not { } bytes
        ? ObjectRecord.Empty
        : Read(bytes, static (ref r) => new ObjectRecord
        {
            Versions = Many(ref r, ReadVersion),
            Multiparts = Many(ref r, ReadMultipart),
            Running = Many(ref r, static (ref r) => new RunningUpload(r.U64(), new NodeId(r.U32()), r.U64())),
        });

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

    private static DateTimeOffset Time(ref ByteReader r) => DateTimeOffset.FromUnixTimeMilliseconds(r.I64());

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

    private static ReadOnlyMemory<byte> Payload(Action<ByteWriter> write)
    {
        var writer = new ByteWriter(256);
        writer.U8(Format);
        write(writer);
        return writer.Memory;
    }

    /// <summary>An unknown format fails the operation, because a collector must not overlook references.</summary>
    private static T Read<T>(ReadOnlyMemory<byte> payload, ItemReader<T> read)
    {
        var reader = new ByteReader(payload);
        return reader.U8() == Format && read(ref reader) is var result && !reader.IsBad && reader.IsAtEnd
            ? result
            : throw new BlobException(BlobFailure.Unavailable, "Metadata has an unknown format; upgrade this node.");
    }
}
