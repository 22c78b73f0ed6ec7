using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Synod.Contracts.Frames;
using Synod.Paxos;
using Synod.Transport.Links;

namespace Synod.Transport.Handshakes;

/// <summary>
/// Performs the handshake of an incoming connection: accepts or refuses it, and attaches it to its lane.
/// </summary>
internal sealed class InboundHandshake
{
    private const string UnknownCaller = "an unknown node";

    private readonly TcpPeersOptions _options;
    private readonly Admission _admission;
    private readonly ILogger _log;
    private readonly LogRateLimiter _foreignLines;
    private readonly LogRateLimiter[] _refusalLines;

    public InboundHandshake(TcpPeersOptions options, Admission admission, ILogger log)
    {
        _options = options;
        _admission = admission;
        _log = log;
        _foreignLines = NewLimiter();
        _refusalLines = [.. Enum.GetValues<RefusalKind>().Select(_ => NewLimiter())];
    }

    /// <summary>
    /// Returns true if the socket now belongs to a lane, and false if the caller of this method must close it.
    /// </summary>
    public async Task<bool> ReceiveAsync(Socket accepted, CancellationToken stop)
    {
        SocketSetup.Prepare(accepted, _options, _log);
        using var limit = new CancellationTokenSource(_options.HandshakeTimeout, _options.Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stop);
        PeerSocket? socket = null;
        var isAttached = false;
        try
        {
            socket = await PeerSocket.AcceptAsync(accepted, _options, either.Token).ConfigureAwait(false);
            isAttached = socket is not null && await HandshakeAsync(socket, either.Token).ConfigureAwait(false);
            return isAttached;
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            var reason = $"the handshake was not finished within {_options.HandshakeTimeout.TotalSeconds:0.###} s";
            var refusal = new HandshakeRefusal(RefusalKind.TimedOut, reason);
            await RefuseAsync(socket ??= new PeerSocket(accepted, null), UnknownCaller, refusal).ConfigureAwait(false);
            return false;
        }
        finally
        {
            if (!isAttached)
            {
                socket?.Dispose();
            }
        }
    }

    private async Task<bool> HandshakeAsync(PeerSocket socket, CancellationToken cancellation)
    {
        var first = await HandshakeStream.ReadAsync(socket, cancellation).ConfigureAwait(false);
        if (first.Decoding == HandshakeDecoding.Foreign)
        {
            if (_foreignLines.MayWrite(out var suppressed))
            {
                _log.ForeignProtocol(socket.RemoteEndPoint, ForeignProtocol.Describe(first.Bytes.Span), suppressed);
            }
            return false;
        }
        if (first.Is(HandshakeKind.Inquiry))
        {
            var answer = HandshakeCodec.WriteInquiry(_options.AnswerInquiry(first.Message.Body!));
            await HandshakeStream.WriteAsync(socket, answer, cancellation).ConfigureAwait(false);
            return false;
        }
        if (!first.Is(HandshakeKind.Hello))
        {
            if (first.Decoding == HandshakeDecoding.Incomplete)
            {
                _log.CallerLeft(CloseReasons.EndOfStream);
                return false;
            }
            await RefuseAsync(socket, UnknownCaller, first.Refusal()).ConfigureAwait(false);
            return false;
        }
        var theirs = first.Message.Hello;
        var from = new NodeId(theirs.From);
        if (_admission.CheckInbound(theirs, out var lane) is { } ownRefusal)
        {
            await RefuseAsync(socket, from.ToString(), ownRefusal).ConfigureAwait(false);
            return false;
        }
        var ours = HandshakeCodec.Write(_admission.HelloTo(from, theirs.Lane));
        await HandshakeStream.WriteAsync(socket, ours, cancellation).ConfigureAwait(false);
        var second = await HandshakeStream.ReadAsync(socket, cancellation).ConfigureAwait(false);
        if (!second.Is(HandshakeKind.Welcome))
        {
            var refusal = second.Refusal();
            LogRefusal(socket, from.ToString(), refusal);
            return false;
        }
        // From here on the lane owns the socket, even if it refuses and closes it.
        lane!.Attach(socket, theirs);
        return true;
    }

    private async ValueTask RefuseAsync(PeerSocket socket, string caller, HandshakeRefusal refusal)
    {
        LogRefusal(socket, caller, refusal);
        await HandshakeStream.RefuseAsync(socket, refusal.Reason, _options).ConfigureAwait(false);
    }

    private void LogRefusal(PeerSocket socket, string caller, HandshakeRefusal refusal)
    {
        if (!_refusalLines[(int)refusal.Kind].MayWrite(out var suppressed))
        {
            return;
        }
        if (refusal.Kind == RefusalKind.ByPeer)
        {
            _log.RefusedByCaller(caller, socket.RemoteEndPoint, refusal.Reason, suppressed);
        }
        else
        {
            _log.RefusedCaller(caller, socket.RemoteEndPoint, refusal.Reason, suppressed);
        }
    }

    private LogRateLimiter NewLimiter() => new(_options.Clock, _options.RepeatedLineInterval);
}
