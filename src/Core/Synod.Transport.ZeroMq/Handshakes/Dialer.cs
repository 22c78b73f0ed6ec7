using System.Net.Sockets;
using Synod.Contracts.Frames;
using Synod.Transport.ZeroMq.Links;

namespace Synod.Transport.ZeroMq.Handshakes;

/// <summary>Connects one lane to a member with a higher number, and reconnects it whenever it is lost.</summary>
internal sealed class Dialer(Lane lane, HandshakeRules rules, LinkContext context)
{
    private readonly Resolver _resolver = new(lane.Peer.Address, context.Loop.Wake);
    private DialedRoute? _route;
    private TimeSpan _next;
    private TimeSpan _wait = context.Options.RedialLeast;
    private string? _lastRefusal;

    /// <summary>The peer's <see cref="Peer.TimesReached"/> at the start of the last attempt.</summary>
    private long _timesReached;

    /// <summary>Whether the next attempt may begin early. After a refusal it may not.</summary>
    private bool _followsOtherLanes;

    public Peer Peer => lane.Peer;

    /// <summary>Ends the attempt in progress, because the peer is no longer a member at this address.</summary>
    public void Stop() => _route?.Close(null);

    /// <summary>
    /// Starts an attempt to connect when it is due, and ends an attempt that takes too long. Returns the time until the
    /// next call.
    /// </summary>
    public TimeSpan Advance(TimeSpan now)
    {
        if (_route is { IsAttached: false } late && now >= late.Deadline)
        {
            Fail(late, "timed out while connecting");
        }
        if (_route is { } route)
        {
            return route.IsAttached ? TimeSpan.MaxValue : route.Deadline - now;
        }
        // Once another lane has reached the peer, this one follows. Otherwise a node that has restarted would get
        // heartbeats, but no decrees, for up to RedialMost.
        if (_followsOtherLanes && Peer.TimesReached != _timesReached)
        {
            _next = now;
        }
        if (now < _next)
        {
            return _next - now;
        }
        _timesReached = Peer.TimesReached;
        if (!_resolver.TryResolve(out var endpoint, out var problem))
        {
            return TimeSpan.MaxValue;
        }
        if (endpoint is null)
        {
            Log(problem);
            Schedule(null);
            return _next - now;
        }
        try
        {
            _route = new DialedRoute(this, lane, endpoint, now + context.Options.HandshakeTimeout, context);
        }
        catch (ZeroMqException tooManyFiles)
        {
            Log(tooManyFiles.Message);
            Schedule(null);
            return _next - now;
        }
        _route.TrySend([], HandshakeCodec.Write(rules.HelloTo(lane.PeerId, (byte)lane.Which)));
        return context.Options.HandshakeTimeout;
    }

    /// <summary>Processes the answer to the Hello.</summary>
    public void Answer(DialedRoute route, ReadOnlyMemory<byte> bytes)
    {
        var decoding = HandshakeCodec.Decode(bytes.Span, out var message, out _);
        if (decoding != HandshakeDecoding.Whole || message.Kind != HandshakeKind.Hello)
        {
            var refusal = HandshakeRefusal.Of(decoding, message, bytes.Span);
            if (refusal.Kind == RefusalKind.ByPeer)
            {
                RefusedByPeer(refusal.Reason);
                route.Close(SessionEnd.Refused);
            }
            else
            {
                Fail(route, refusal.Reason);
            }
            return;
        }
        if (message.Hello == rules.HelloTo(lane.PeerId, (byte)lane.Which))
        {
            // A TCP socket can connect to itself if the system chooses the peer's port as the local port.
            Fail(route, CloseReasons.Of(SocketError.ConnectionRefused));
            return;
        }
        if ((rules.CheckOutbound(message.Hello, lane.PeerId, lane.Which) ?? lane.CurrentRefusal()) is { } own)
        {
            if (lane.Peer.Refusals.IsNew(own.Reason))
            {
                context.Log.RefusedPeer(lane.PeerName, lane.Peer.Address, own.Reason);
            }
            Post($"refused by this node: {own.Reason}");
            route.TrySend([], HandshakeCodec.WriteRefusal(own.Reason));
            route.Close(SessionEnd.Refused);
            return;
        }
        route.TrySend([], HandshakeCodec.WriteWelcome());
        _lastRefusal = null;
        route.Attach(message.Hello);
        Peer.TimesReached++;
        context.Loop.Wake(); // The other lanes follow when the loop looks at its timers.
    }

    /// <summary>Ends an attempt to connect.</summary>
    public void Fail(DialedRoute route, string reason)
    {
        Log(reason);
        route.Close(null);
    }

    /// <summary>Plans the next attempt after the end of a connection, or after a failed attempt.</summary>
    public void Schedule(SessionEnd? end)
    {
        _route = null;
        // A peer that was connected probably returns soon. A refusal is probably permanent.
        _wait = end switch
        {
            SessionEnd.Lost => context.Options.RedialLeast,
            SessionEnd.Refused => context.Options.RedialMost,
            _ => _wait,
        };
        // The delay is random. Otherwise all members would reconnect to a returning node at the same time.
        var delay = _wait * (0.5 + (Random.Shared.NextDouble() / 2));
        var holdOff = lane.Peer.HoldOff.Left;
        _followsOtherLanes = end is null && holdOff <= TimeSpan.Zero;
        _next = context.Now + (delay > holdOff ? delay : holdOff);
        _wait = _wait * 2 < context.Options.RedialMost ? _wait * 2 : context.Options.RedialMost;
    }

    private void RefusedByPeer(string reason)
    {
        if (lane.Peer.Refusals.IsNew(reason))
        {
            context.Log.RefusedByPeer(lane.PeerName, lane.Peer.Address, reason);
        }
        Post($"refused by {lane.PeerId}: {reason}");
    }

    /// <summary>
    /// Reports a refusal to the owner. If further attempts get the same refusal, it is not reported again.
    /// </summary>
    private void Post(string refusal)
    {
        if (refusal != _lastRefusal)
        {
            _lastRefusal = refusal;
            lane.PostDown(refusal);
        }
    }

    private void Log(string reason)
    {
        if (lane.Peer.DialFailureLines.MayWrite(out _))
        {
            context.Log.DialFailed(lane.PeerName, lane.Peer.Address, reason);
        }
    }
}
