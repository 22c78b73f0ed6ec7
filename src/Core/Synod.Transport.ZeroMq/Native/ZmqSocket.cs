using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Synod.Contracts.Messages;

namespace Synod.Transport.ZeroMq.Native;

/// <summary>The result of a send.</summary>
internal enum ZmqSend
{
    Sent,

    /// <summary>The connection is at its high-water mark; nothing was sent.</summary>
    Full,

    /// <summary>A ROUTER has no connection with this routing id; nothing was sent.</summary>
    Unreachable,
}

/// <summary>One part of a received message.</summary>
/// <param name="Bytes">A copy of its bytes, which never change.</param>
/// <param name="HasMore">Whether another part of the same message follows.</param>
/// <param name="Connection">The file descriptor of its connection, if it was requested.</param>
/// <param name="User">The user that the authentication handler has assigned, if it was requested.</param>
internal readonly record struct ZmqPart(ReadOnlyMemory<byte> Bytes, bool HasMore, int Connection, string? User);

/// <summary>
/// A socket of libzmq. Only one thread at a time may use it; the callers hold a lock. No call blocks.
/// </summary>
internal sealed unsafe class ZmqSocket : SafeHandleZeroOrMinusOneIsInvalid
{
    private const string AllOfIPv4 = "tcp://0.0.0.0:";
    private const string AllOfIPv6 = "tcp://[::]:";
    private const int SourceFileDescriptor = 2;
    private const int EndpointBytesMax = 1024;

    private readonly ZmqContext _context;

    public ZmqSocket(ZmqContext context, ZmqSocketType type)
        : base(ownsHandle: true)
    {
        _context = context;
        var isAdded = false;
        context.DangerousAddRef(ref isAdded);
        SetHandle(LibZmq.SocketNew(context, (int)type));
        if (IsInvalid)
        {
            var problem = ZmqError.Last();
            context.DangerousRelease();
            throw new ZeroMqException($"a ZeroMQ socket cannot be opened: {problem}; raise the limit of open files");
        }
        // The default is infinite, and Bind copies it for use with lost connections. Close cannot change the copy.
        // A connection that is lost during Close would wait forever with an unsent message, and so would the context.
        Set(ZmqOption.Linger, 0);
    }

    /// <summary>A file descriptor that becomes readable when the state of the socket may have changed.</summary>
    public int FileDescriptor
    {
        get
        {
            int value;
            nuint bytes = sizeof(int);
            Check(LibZmq.GetOption(this, (int)ZmqOption.FileDescriptor, &value, &bytes), "ZMQ_FD");
            return value;
        }
    }

    public void Set(ZmqOption option, int value) =>
        Check(LibZmq.SetOption(this, (int)option, &value, sizeof(int)), option.ToString());

    public void Set(ZmqOption option, long value) =>
        Check(LibZmq.SetOption(this, (int)option, &value, sizeof(long)), option.ToString());

    public void Set(ZmqOption option, string value)
    {
        var bytes = Encoding.UTF8.GetBytes(value);
        fixed (byte* pointer = bytes)
        {
            Check(LibZmq.SetOption(this, (int)option, pointer, (nuint)bytes.Length), option.ToString());
        }
    }

    /// <summary>Listens on an address and returns it with its actual port. A wildcard takes IPv4 and IPv6.</summary>
    public string Bind(string endpoint)
    {
        var host = endpoint[..(endpoint.LastIndexOf(':') + 1)];
        var isWildcard = host is AllOfIPv4 or AllOfIPv6;
        var bound = isWildcard ? (Socket.OSSupportsIPv6 ? AllOfIPv6 : AllOfIPv4) + endpoint[host.Length..] : endpoint;
        Set(ZmqOption.IPv6, IsV6(bound));
        if (LibZmq.Bind(this, bound) != 0)
        {
            throw new ZeroMqException(
                $"cannot listen for peers on {endpoint}: {ZmqError.Last()}; stop the process that uses the address or "
                + "choose another one");
        }
        var text = stackalloc byte[EndpointBytesMax];
        nuint bytes = EndpointBytesMax;
        Check(LibZmq.GetOption(this, (int)ZmqOption.LastEndpoint, text, &bytes), "ZMQ_LAST_ENDPOINT");
        var actual = Marshal.PtrToStringUTF8((nint)text)!;
        return isWildcard ? host + actual[(actual.LastIndexOf(':') + 1)..] : actual;
    }

    /// <summary>Connects in the background. Returns false if the address is malformed.</summary>
    public bool Connect(string endpoint)
    {
        Set(ZmqOption.IPv6, IsV6(endpoint));
        return LibZmq.Connect(this, endpoint) == 0;
    }

    /// <summary>
    /// Publishes events of this socket at an endpoint, where a PAIR socket can receive them. Null stops the events.
    /// </summary>
    public void Monitor(string? endpoint, ZmqEvents events) =>
        Check(LibZmq.Monitor(this, endpoint, (int)events), "zmq_socket_monitor");

    /// <summary>Sends both spans as one part of a message. libzmq gets a copy of them.</summary>
    public ZmqSend TrySend(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second = default, bool hasMore = false)
    {
        ZmqMessage message;
        if (LibZmq.MessageInitSize(&message, (nuint)(first.Length + second.Length)) != 0)
        {
            throw new ZeroMqException("libzmq has no memory for a message");
        }
        var into = new Span<byte>(LibZmq.MessageData(&message), first.Length + second.Length);
        first.CopyTo(into);
        second.CopyTo(into[first.Length..]);
        while (LibZmq.MessageSend(&message, this, LibZmq.DontWait | (hasMore ? LibZmq.SendMore : 0)) < 0)
        {
            var error = Marshal.GetLastPInvokeError();
            if (error != ZmqError.Interrupted)
            {
                _ = LibZmq.MessageClose(&message);
                return error == ZmqError.Again ? ZmqSend.Full
                    : error == ZmqError.HostUnreachable ? ZmqSend.Unreachable
                    : throw new ZeroMqException($"a ZeroMQ socket cannot send: {ZmqError.Last()}");
            }
        }
        return ZmqSend.Sent;
    }

    /// <summary>Receives one part. Returns false if no message has arrived.</summary>
    /// <param name="blocks">Provides the memory for the part.</param>
    /// <param name="part">The part.</param>
    /// <param name="withOrigin">Whether to look up the connection and the user of the part, which takes time.</param>
    public bool TryReceive(ByteBlocks blocks, out ZmqPart part, bool withOrigin = false)
    {
        part = default;
        ZmqMessage message;
        _ = LibZmq.MessageInit(&message);
        while (LibZmq.MessageReceive(&message, this, LibZmq.DontWait) < 0)
        {
            var error = Marshal.GetLastPInvokeError();
            if (error != ZmqError.Interrupted)
            {
                _ = LibZmq.MessageClose(&message);
                return error == ZmqError.Again
                    ? false
                    : throw new ZeroMqException($"a ZeroMQ socket cannot receive: {ZmqError.Last()}");
            }
        }
        var received = new ReadOnlySpan<byte>(LibZmq.MessageData(&message), (int)LibZmq.MessageSize(&message));
        var bytes = blocks.Take(received.Length);
        received.CopyTo(bytes.Span);
        part = new ZmqPart(
            bytes,
            LibZmq.MessageHasMore(&message) != 0,
            withOrigin ? LibZmq.MessageGet(&message, SourceFileDescriptor) : -1,
            withOrigin ? Marshal.PtrToStringUTF8((nint)LibZmq.MessageGetText(&message, "User-Id")) : null);
        _ = LibZmq.MessageClose(&message);
        return true;
    }

    /// <summary>Closes the socket. It still delivers sent messages for the linger time.</summary>
    public void Close(TimeSpan linger)
    {
        Set(ZmqOption.Linger, (int)linger.TotalMilliseconds);
        Dispose();
    }

    protected override bool ReleaseHandle()
    {
        var isClosed = LibZmq.Close(handle) == 0;
        _context.DangerousRelease();
        return isClosed;
    }

    private static int IsV6(string endpoint) => endpoint.Contains('[', StringComparison.Ordinal) ? 1 : 0;

    private static void Check(int result, string what)
    {
        if (result != 0)
        {
            throw new ZeroMqException($"libzmq refuses {what}: {ZmqError.Last()}; version 4.3 is needed");
        }
    }
}
