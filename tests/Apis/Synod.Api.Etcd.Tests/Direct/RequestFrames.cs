using System.Text;
using Google.Protobuf;
using Synod.Api.Etcd.Direct;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Protocol.Etcd;
using Synod.Protocol.Etcd.Http2;

namespace Synod.Api.Etcd.Tests.Direct;

/// <summary>Writes the frames of a client. Every field enters the header table, as with real clients.</summary>
internal sealed class RequestFrames
{
    public const string PutPath = "/etcdserverpb.KV/Put";
    public const string RangePath = "/etcdserverpb.KV/Range";

    /// <summary>A valid content type for which even a put or a range goes to Kestrel.</summary>
    public const string KestrelType = "application/grpc;by=kestrel";

    private readonly List<(string Name, string Value)> _table = [];

    public PooledBuffer Bytes { get; } = new();

    public static byte[] Message(IMessage message)
    {
        var frame = new PooledBuffer();
        AnswerWriter.Frame(frame, message);
        return frame.Written.ToArray();
    }

    public static byte[] PutOf(string key, byte[] value) =>
        Message(new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFrom(value) });

    public static byte[] RangeOf(string key) => Message(new RangeRequest { Key = ByteString.CopyFromUtf8(key) });

    /// <summary>A field that fills the header table.</summary>
    public static byte[] LongField()
    {
        var block = new PooledBuffer();
        HpackLiteral.Write(block, "a"u8, Encoding.ASCII.GetBytes(new string('x', 4000)));
        return [0x40, .. block.Written[1..]];
    }

    /// <summary>References to the latest entry of the header table.</summary>
    public static byte[] LatestField(int count) =>
        [.. Enumerable.Repeat((byte)(0x80 | (HpackStaticTable.Count + 1)), count)];

    public static List<(FrameHeader Header, byte[] Payload)> Parse(ReadOnlySpan<byte> bytes)
    {
        var frames = new List<(FrameHeader, byte[])>();
        while (FrameReader.TryTake(ref bytes, out var header, out var payload))
        {
            frames.Add((header, payload.ToArray()));
        }
        Assert.True(bytes.IsEmpty);
        return frames;
    }

    public void Setting(ushort id, int value) => Bytes.Frame(
        FrameType.Settings, 0, 0,
        [(byte)(id >> 8), (byte)id, (byte)(value >> 24), (byte)(value >> 16), (byte)(value >> 8), (byte)value]);

    public byte[] Block(string path, string type = "application/grpc", params (string, string)[] more)
    {
        var block = new PooledBuffer();
        (string, string)[] usual = [(":method", "POST"), (":scheme", "http"), (":path", path), ("content-type", type)];
        foreach (var field in usual.Concat(more))
        {
            if (_table.IndexOf(field) is var age and >= 0)
            {
                block.Append([(byte)(0x80 | (HpackStaticTable.Count + 1 + age))]);
                continue;
            }
            var start = block.Length;
            HpackLiteral.Write(block, Encoding.ASCII.GetBytes(field.Item1), Encoding.ASCII.GetBytes(field.Item2));
            if (field.Item2.Length < 100)
            {
                block.At(start, 1)[0] = 0x40; // With indexing.
                _table.Insert(0, field);
            }
        }
        return block.Written.ToArray();
    }

    /// <summary>Writes a whole request.</summary>
    public void Call(int stream, byte[] block, byte[] message)
    {
        Bytes.Headers(stream, block, endsStream: false);
        Bytes.Frame(FrameType.Data, FrameFlags.EndStream, stream, message);
    }

    /// <summary>Returns the frames that were written since the last call.</summary>
    public byte[] Take()
    {
        var bytes = Bytes.Written.ToArray();
        Bytes.Clear();
        return bytes;
    }
}
