using System.Text;
using Synod.Transport.ZeroMq.Links;
using Synod.Transport.ZeroMq.Native;

namespace Synod.Transport.ZeroMq.Handshakes;

/// <summary>
/// The authentication handler of libzmq (RFC 27, ZAP): accepts the CURVE keys of members and refuses all others.
/// </summary>
internal sealed class KeyCheck : Port
{
    private const string Endpoint = "inproc://zeromq.zap.01";
    private const int AddressPart = 3;
    private const int KeyPart = 6;

    private readonly LinkContext _context;
    private readonly LogRateLimiter _refusalLines;

    public KeyCheck(LinkContext context)
        : base(new ZmqSocket(context.Loop.Context, ZmqSocketType.Reply))
    {
        _context = context;
        _refusalLines = new LogRateLimiter(context.Options.Clock, context.Options.RepeatedLineInterval);
        Socket.Bind(Endpoint);
        context.Loop.Add(this);
    }

    public override bool Drain()
    {
        var hadInput = false;
        while (Socket.TryReceive(Blocks, out var part))
        {
            hadInput = true;
            List<ReadOnlyMemory<byte>> request = [part.Bytes];
            while (part.HasMore && Socket.TryReceive(Blocks, out part))
            {
                request.Add(part.Bytes);
            }
            Answer(request);
        }
        return hadInput;
    }

    private void Answer(List<ReadOnlyMemory<byte>> request)
    {
        var key = request.Count > KeyPart ? CurveKeys.TextOf(request[KeyPart].Span) : "none";
        var member = _context.Options.Keys!.Members.Where(known => known.Value == key)
            .Select(static known => known.Key.ToString()).FirstOrDefault();
        if (member is null && _refusalLines.MayWrite(out var suppressed))
        {
            var address = request.Count > AddressPart ? Encoding.UTF8.GetString(request[AddressPart].Span) : "";
            _context.Log.RefusedCaller(
                "an unknown node", address,
                $"its CURVE key {key} belongs to no member; add it to the file of public keys if it should",
                suppressed);
        }
        Socket.TrySend(request[0].Span, hasMore: true);
        Socket.TrySend(request.Count > 1 ? request[1].Span : [], hasMore: true);
        Socket.TrySend(member is null ? "400"u8 : "200"u8, hasMore: true);
        Socket.TrySend(member is null ? "unknown key"u8 : "OK"u8, hasMore: true);
        Socket.TrySend(Encoding.UTF8.GetBytes(member ?? ""), hasMore: true);
        Socket.TrySend([]);
    }
}
