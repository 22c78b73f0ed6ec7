using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Synod.Contracts.Frames;
using Synod.Paxos;
using Synod.Transport.Links;
using Synod.Transport.Tls;

namespace Synod.Transport.Handshakes;

/// <summary>An incoming connection whose handshake is complete, and the lane that it is meant for.</summary>
internal sealed record AdmittedConnection(Lane Lane, PeerSocket Socket, Hello Hello);

/// <summary>Performs the handshake of an incoming connection, and admits or refuses it.</summary>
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

    /// <summary>Returns null if the connection is not admitted. The caller of this method must then close it.</summary>
    public async Task<AdmittedConnection?> ReceiveAsync(Socket accepted, CancellationToken stop)
    {
        SocketSetup.Prepare(accepted, _options, _log);
        using var limit = new CancellationTokenSource(_options.HandshakeTimeout, _options.Clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stop);
        PeerSocket? socket = null;
        AdmittedConnection? admitted = null;
        try
        {
            socket = await SecureAsync(accepted, either.Token).ConfigureAwait(false);
            admitted = socket is null ? null : await HandshakeAsync(socket, either.Token).ConfigureAwait(false);
            return admitted;
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            var reason = $"the handshake was not finished within {_options.HandshakeTimeout.TotalSeconds:0.###} s";
            var refusal = new HandshakeRefusal(RefusalKind.TimedOut, reason);
            await RefuseAsync(socket ??= new PeerSocket(accepted, null), UnknownCaller, refusal).ConfigureAwait(false);
            return null;
        }
        finally
        {
            if (admitted is null)
            {
                socket?.Dispose();
            }
        }
    }

    /// <summary>The first byte shows whether the caller uses TLS. Returns null if it is refused.</summary>
    private async Task<PeerSocket?> SecureAsync(Socket accepted, CancellationToken cancellation)
    {
        var plain = new PeerSocket(accepted, null);
        if (_options.Tls is not { } certificates)
        {
            return plain;
        }
        var first = new byte[1];
        var count = await accepted.ReceiveAsync(first, SocketFlags.Peek, cancellation).ConfigureAwait(false);
        if (!_options.ListensWithTls && !ForeignProtocol.IsTls(first.AsSpan(0, count)))
        {
            return plain;
        }
        if (count > 0 && HandshakeCodec.Decode(first, out _, out _) == HandshakeDecoding.Incomplete)
        {
            certificates.ReportRefusal(plain.RemoteEndPoint, LinkWays.PlainRefused, isOfCertificate: false);
            await HandshakeStream.RefuseAsync(plain, LinkWays.PlainRefused, _options).ConfigureAwait(false);
            return null;
        }
        return await PeerSocket.AcceptAsync(accepted, certificates, cancellation).ConfigureAwait(false);
    }

    private async Task<AdmittedConnection?> HandshakeAsync(PeerSocket socket, CancellationToken cancellation)
    {
        var first = await HandshakeStream.ReadAsync(socket, cancellation).ConfigureAwait(false);
        if (first.Decoding == HandshakeDecoding.Foreign)
        {
            if (_foreignLines.MayWrite(out var suppressed))
            {
                _log.ForeignProtocol(socket.RemoteEndPoint, ForeignProtocol.Describe(first.Bytes.Span), suppressed);
            }
            return null;
        }
        // A port that admits plain callers would gain nothing from this check.
        if (_options.ListensWithTls && socket.Secured is { Standing: not PeerStanding.Member } caller)
        {
            await TurnAwayAsync(socket, caller, first, cancellation).ConfigureAwait(false);
            return null;
        }
        if (first.Is(HandshakeKind.Inquiry))
        {
            var answer = HandshakeCodec.WriteInquiry(_options.AnswerInquiry(first.Message.Body!));
            await HandshakeStream.WriteAsync(socket, answer, cancellation).ConfigureAwait(false);
            return null;
        }
        if (!first.Is(HandshakeKind.Hello))
        {
            if (first.Decoding == HandshakeDecoding.Incomplete)
            {
                _log.CallerLeft(CloseReasons.EndOfStream);
                return null;
            }
            await RefuseAsync(socket, UnknownCaller, first.Refusal()).ConfigureAwait(false);
            return null;
        }
        if (_options.ClusterId == 0)
        {
            return null; // The node has no cluster yet. A refusal would be logged as an error of the settings.
        }
        var theirs = first.Message.Hello;
        var from = new NodeId(theirs.From);
        if (_admission.CheckInbound(theirs, out var lane) is { } ownRefusal)
        {
            if (!_admission.Removed.Explain(ownRefusal, theirs))
            {
                await RefuseAsync(socket, NameOf(theirs), ownRefusal).ConfigureAwait(false);
            }
            return null;
        }
        var ours = HandshakeCodec.Write(_admission.HelloTo(from, theirs.Lane));
        await HandshakeStream.WriteAsync(socket, ours, cancellation).ConfigureAwait(false);
        var second = await HandshakeStream.ReadAsync(socket, cancellation).ConfigureAwait(false);
        if (!second.Is(HandshakeKind.Welcome))
        {
            var refusal = second.Refusal();
            LogRefusal(socket, NameOf(theirs), refusal);
            return null;
        }
        return new AdmittedConnection(lane!, socket, theirs);
    }

    /// <summary>The body of an inquiry is not answered, because the owner would adopt a member list in it.</summary>
    private async Task TurnAwayAsync(
        PeerSocket socket, TlsConnection caller, HandshakeRead first, CancellationToken cancellation)
    {
        if (first.Is(HandshakeKind.Inquiry))
        {
            _options.HearStranger(first.Message.Body!);
            if (caller.Standing == PeerStanding.FormerMember)
            {
                var list = HandshakeCodec.WriteInquiry(_options.AnswerInquiry([]));
                await HandshakeStream.WriteAsync(socket, list, cancellation).ConfigureAwait(false);
                return;
            }
        }
        _options.Tls!.ReportRefusal(
            socket.RemoteEndPoint, $"its certificate {caller.Objection}", isOfCertificate: true);
        await HandshakeStream.RefuseAsync(socket, $"the caller's certificate {caller.Objection}", _options)
            .ConfigureAwait(false);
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

    private string NameOf(in Hello hello) =>
        hello.ClusterId == _options.ClusterId ? _options.NameOf(new NodeId(hello.From)) : UnknownCaller;

    private LogRateLimiter NewLimiter() => new(_options.Clock, _options.RepeatedLineInterval);
}
