using System.Text;
using Google.Protobuf;
using Synod.Api.Etcd.Direct;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Engine.Requests;
using Synod.Fuzz.Nodes;
using Synod.Protocol.Etcd;
using Synod.Protocol.Etcd.Http2;

namespace Synod.Fuzz.Clients;

/// <summary>
/// The frames of a gRPC client, with HPACK and the protobuf messages of direct calls. Each part of the input is a
/// frame, whose length is corrected unless its first byte is 0xFF.
/// </summary>
internal sealed class Http2Target : FuzzTarget, IConnectionOwner
{
    private const int FramesMax = 64;
    private const byte KeepsLength = 0xFF;

    public override string Name => "http2";

    public override string[] Assemblies => ["Synod.Protocol.Etcd", "Synod.Api.Etcd"];

    public override IEnumerable<string> Words =>
        ["\0\u0005token\u0003a.b", "\0\u0009hasleader\u0004true", "\0\u0002te\u0008trailers", "DeleteRange"];

    public override IEnumerable<byte[]> Seeds()
    {
        var key = ByteString.CopyFromUtf8("k");
        var put = new PutRequest { Key = key, Value = key, PrevKv = true };
        var range = new RangeRequest { Key = key, RangeEnd = ByteString.CopyFromUtf8("z"), Limit = 5, Revision = 2 };
        var inner = new TxnRequest { Success = { new RequestOp { RequestRange = range } } };
        var txn = new TxnRequest
        {
            Compare = { new Compare { Key = key, Version = 1 } },
            Success = { new RequestOp { RequestPut = put }, new RequestOp { RequestTxn = inner } },
            Failure = { new RequestOp { RequestDeleteRange = new DeleteRangeRequest { Key = key } } },
        };
        const int Whole = FrameFlags.EndHeaders;
        var settings = Frame(FrameType.Settings, 0, 0, [0, (byte)SettingId.InitialWindowSize, 0, 0, 0, 20]);
        yield return Parts.Join(
            settings, Frame(FrameType.Headers, Whole, 1, Head("Put")), Data(1, put),
            Frame(FrameType.Headers, Whole, 3, Head("Range")), Data(3, range),
            Frame(FrameType.WindowUpdate, 0, 3, [0, 0, 1, 0]));
        yield return Parts.Join(settings, Frame(FrameType.Headers, Whole, 1, Head("Txn")), Data(1, txn));
        yield return Parts.Join(
            settings,
            Frame(FrameType.Headers, FrameFlags.Padded | FrameFlags.Priority, 1, [1, 0, 0, 0, 0, 1, 0x3f, 9, 0]),
            // After the usual fields: one from the dynamic table, and an authority in Huffman code.
            Frame(FrameType.Continuation, Whole, 1, [.. Head("Compact"), 0xbe, 0x01, 0x84, 0x1c, 0x64, 0x89, 0x7f]),
            Frame(FrameType.Data, FrameFlags.Padded, 1, [1, 0, 0]), Frame(FrameType.RstStream, 0, 1, [0, 0, 0, 8]),
            Frame(FrameType.Ping, 0, 0, new byte[8]));
    }

    void IConnectionOwner.CallsEnded(bool isWrite)
    {
        // The node ends calls during its step, and a call of Fill follows each step.
    }

    void IConnectionOwner.Run(Action action) => action();

    protected override bool Run(byte[] input)
    {
        var frames = Parts.Split(input, FramesMax);
        foreach (var frame in frames.Where(static each => each.Length >= FrameHeader.Bytes && each[0] != KeepsLength))
        {
            (FrameHeader.Read(frame) with { Length = frame.Length - FrameHeader.Bytes }).Write(frame);
        }
        byte[] bytes = [.. frames.SelectMany(static frame => frame)];
        using var server = new EtcdServer();
        var whole = Serve(server, bytes, [bytes]);
        Require(whole == Serve(server, bytes, Pieces(bytes)), "the result depends on how the input is split");
        server.Log.ThrowIfAny();
        return !whole.IsClosed;
    }

    private static byte[] Frame(FrameType type, int flags, int stream, byte[] payload)
    {
        var frame = new PooledBuffer();
        frame.Frame(type, flags, stream, payload);
        return frame.Written.ToArray();
    }

    private static byte[] Data(int stream, IMessage message)
    {
        var body = new PooledBuffer();
        AnswerWriter.Frame(body, message);
        return Frame(FrameType.Data, FrameFlags.EndStream, stream, body.Written.ToArray());
    }

    /// <summary>POST and http from the static table, and three fields that enter the dynamic one.</summary>
    private static byte[] Head(string method) =>
    [
        0x83, 0x86, 0x44, .. Text($"/etcdserverpb.KV/{method}"), 0x5f, .. Text("application/grpc"),
        0x40, .. Text("grpc-timeout"), .. Text("9H"), 0x40, .. Text("a"), .. Text("b"),
    ];

    private static byte[] Text(string text) => [(byte)text.Length, .. Encoding.ASCII.GetBytes(text)];

    /// <summary>Checks that output consists of whole frames, and returns their headers.</summary>
    private static List<FrameHeader> HeadersOf(ReadOnlySpan<byte> output)
    {
        List<FrameHeader> headers = [];
        while (FrameReader.TryTake(ref output, out var header, out _))
        {
            headers.Add(header);
        }
        Require(output.IsEmpty, "the output ends inside a frame");
        return headers;
    }

    private (bool IsClosed, string ToKestrel) Serve(
        EtcdServer server, byte[] bytes, IEnumerable<ReadOnlyMemory<byte>> pieces)
    {
        var direct = server.Services.Direct;
        var splitter = new StreamSplitter(direct, Caller.Anonymous, this);
        splitter.FromKestrel(Frame(FrameType.Settings, 0, 0, []));
        splitter.ToKestrel.Clear();
        var (taken, arrived) = (0, 0);
        foreach (var piece in pieces)
        {
            arrived += piece.Length;
            taken += splitter.FromClient(bytes.AsSpan(taken..arrived));
        }
        var result = (splitter.IsClosed, Convert.ToHexString(splitter.ToKestrel.Written));
        server.Node.Step();
        foreach (var header in HeadersOf(splitter.ToKestrel.Written))
        {
            if (header.Type == FrameType.Settings && !header.Has(FrameFlags.Ack))
            {
                splitter.FromKestrel(Frame(FrameType.Settings, FrameFlags.Ack, 0, []));
            }
        }
        splitter.Fill();
        splitter.Close();
        server.Node.RunUntil(
            () =>
            {
                splitter.Fill();
                return direct.Methods.All(static method => method.Method.Running == 0);
            },
            "the end of the calls of a closed connection");
        HeadersOf(splitter.ToClient.Written);
        Require(direct.Limits.Requests.FreeBytes == server.Options.RequestsBytesMax, "memory stays reserved");
        return result;
    }
}
