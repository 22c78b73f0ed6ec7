namespace Synod.Transport.ZeroMq.Native;

/// <summary>The socket types of <c>zmq.h</c> that the links use.</summary>
internal enum ZmqSocketType
{
    Pair = 0,
    Reply = 4,
    Dealer = 5,
    Router = 6,
}

/// <summary>The socket options of <c>zmq.h</c> that the links use.</summary>
internal enum ZmqOption
{
    FileDescriptor = 14,
    Linger = 17,
    ReconnectInterval = 18,
    MessageBytesMax = 22,
    SendHighWaterMark = 23,
    ReceiveHighWaterMark = 24,
    LastEndpoint = 32,
    RouterMandatory = 33,
    IPv6 = 42,
    CurveServer = 47,
    CurvePublicKey = 48,
    CurveSecretKey = 49,
    CurveServerKey = 50,
    ZapDomain = 55,
    HandshakeInterval = 66,
    HeartbeatInterval = 75,
    HeartbeatTimeout = 77,
}

/// <summary>The events of a socket monitor that the links use.</summary>
[Flags]
internal enum ZmqEvents
{
    None = 0,
    ConnectRetried = 0x0004,
    Disconnected = 0x0200,
    HandshakeFailed = 0x0800,
    HandshakeFailedProtocol = 0x2000,
    HandshakeFailedAuthentication = 0x4000,
}
