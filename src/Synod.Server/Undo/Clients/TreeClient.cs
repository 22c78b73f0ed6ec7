using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Synod.Contracts.Messages;
using Synod.Hosting.Cluster;
using Synod.Primitives.Network;
using Synod.Server.CommandLine;
using Synod.ZooKeeper.Protocol;

namespace Synod.Server.Undo.Clients;

internal readonly record struct TreeRequest(OpCode Op, byte[] Body)
{
    public static TreeRequest Of(OpCode op, byte[] path, Action<ByteWriter>? rest = null)
    {
        var body = new ByteWriter(256);
        body.Buffer(path);
        rest?.Invoke(body);
        return new(op, body.Span.ToArray());
    }

    /// <summary>A read that sets no watch.</summary>
    public static TreeRequest Read(OpCode op, byte[] path) => Of(op, path, static body => body.Bool(false));
}

internal readonly record struct TreeReply(ErrorCode Error, ReadOnlyMemory<byte> Body);

/// <summary>A session of ZooKeeper's protocol, without watches. The call after a failure opens a new one.</summary>
/// <param name="target">The members.</param>
/// <param name="subtree">A path that the user may read.</param>
internal sealed class TreeClient(Target target, byte[] subtree) : IAsyncDisposable
{
    private const int PortDefault = 2181;
    private const int SessionMilliseconds = 30_000;
    private const int AuthXid = -4;

    /// <summary>A reply begins with its xid, its zxid and its error.</summary>
    private const int ErrorAt = sizeof(int) + sizeof(long);
    private const int BodyAt = ErrorAt + sizeof(int);

    /// <summary>The names of very many children are the longest reply.</summary>
    private const int ReplyBytesMax = 256 << 20;
    private const int EnvironmentBytesMax = 4096;

    private Stream? _stream;
    private int _xid;

    public async Task<TreeReply> CallAsync(TreeRequest request) =>
        (await CallAsync([request]).ConfigureAwait(false))[0];

    /// <summary>Sends all requests at once. They take effect in their order.</summary>
    public async Task<TreeReply[]> CallAsync(IReadOnlyList<TreeRequest> requests)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(target.Cancellation);
        limit.CancelAfter(target.Timeout);
        try
        {
            if (_stream is null)
            {
                await ConnectAsync(target.Addresses[0], limit.Token).ConfigureAwait(false);
            }
            return await ExchangeAsync(requests, limit.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (
            e is IOException or SocketException or AuthenticationException or OperationCanceledException)
        {
            await CloseAsync().ConfigureAwait(false);
            target.Cancellation.ThrowIfCancellationRequested();
            throw Target.Unavailable(
                $"ZooKeeper at {target.Addresses[0]}: {(e is OperationCanceledException ? "no answer" : e.Message)}");
        }
    }

    /// <summary>The session has no ephemeral nodes, so it may simply expire.</summary>
    public async ValueTask CloseAsync()
    {
        if (_stream is not null)
        {
            await _stream.DisposeAsync().ConfigureAwait(false);
            _stream = null;
        }
    }

    public ValueTask DisposeAsync() => CloseAsync();

    /// <summary>The word <c>envi</c> needs no login. A member of 0.5.0 does not name its cluster in it.</summary>
    private async Task AdmitAsync(string address, CancellationToken cancellation)
    {
        await OpenAsync(address, cancellation).ConfigureAwait(false);
        await _stream!.WriteAsync("envi"u8.ToArray(), cancellation).ConfigureAwait(false);
        var answer = new byte[EnvironmentBytesMax];
        var length = await _stream.ReadAtLeastAsync(answer, answer.Length, throwOnEndOfStream: false, cancellation)
            .ConfigureAwait(false);
        await CloseAsync().ConfigureAwait(false);
        var fields = Encoding.UTF8.GetString(answer, 0, length).Split('\n').Select(static line => line.Split('='))
            .ToLookup(static field => field[0], static field => field[^1]);
        if (!fields["zookeeper.version"].Any(static version => version.Contains("-synod-", StringComparison.Ordinal)))
        {
            throw new IOException("this is not Synod's port for ZooKeeper clients, or it needs TLS");
        }
        target.Cluster.Require(address, ClusterMark.Parse(fields[ClusterMark.FieldName].FirstOrDefault()));
    }

    private async Task OpenAsync(string address, CancellationToken cancellation)
    {
        var endpoint = EndpointText.Parse(address, "zookeeper", PortDefault);
        var socket = await Connector.ConnectAsync(endpoint, cancellation).ConfigureAwait(false);
        _stream = new NetworkStream(socket, ownsSocket: true);
        if (target.Credentials.RequiresTls || EndpointText.IsTls(address, "zookeeper"))
        {
            var secured = new SslStream(_stream);
            _stream = secured;
            await secured.AuthenticateAsClientAsync(
                target.Credentials.TlsOptions((endpoint as DnsEndPoint)?.Host), cancellation).ConfigureAwait(false);
        }
    }

    private async Task ConnectAsync(string address, CancellationToken cancellation)
    {
        await AdmitAsync(address, cancellation).ConfigureAwait(false);
        await OpenAsync(address, cancellation).ConfigureAwait(false);
        var hello = new ByteWriter();
        hello.Int(0); // The length.
        hello.Int(0); // The version of the protocol.
        hello.Long(0); // The highest zxid seen.
        hello.Int(SessionMilliseconds);
        hello.Long(0); // A new session.
        hello.Buffer(new byte[Frames.PasswordBytes]);
        hello.PatchInt(0, hello.Length - Frames.LengthBytes);
        await _stream!.WriteAsync(hello.Memory, cancellation).ConfigureAwait(false);
        await ReadFrameAsync(cancellation).ConfigureAwait(false);
        if (target.Credentials.User.Length > 0)
        {
            var login = new ByteWriter();
            login.Int(0);
            login.Buffer("digest"u8);
            login.Buffer(Encoding.UTF8.GetBytes($"{target.Credentials.User}:{target.Credentials.Password}"));
            await ExchangeAsync([new(OpCode.Auth, login.Span.ToArray())], cancellation).ConfigureAwait(false);
        }
        // Otherwise the reads of this member could be stale.
        await ExchangeAsync([TreeRequest.Of(OpCode.Sync, subtree)], cancellation).ConfigureAwait(false);
    }

    private async Task<TreeReply[]> ExchangeAsync(IReadOnlyList<TreeRequest> requests, CancellationToken cancellation)
    {
        var frames = new ByteWriter();
        foreach (var (op, body) in requests)
        {
            frames.Int((2 * sizeof(int)) + body.Length);
            frames.Int(op == OpCode.Auth ? AuthXid : ++_xid);
            frames.Int((int)op);
            frames.Raw(body);
        }
        // The member stops reading while its replies wait, so both directions run at once.
        var reading = ReadRepliesAsync(requests.Count, cancellation);
        await Task.WhenAll(_stream!.WriteAsync(frames.Memory, cancellation).AsTask(), reading).ConfigureAwait(false);
        return await reading.ConfigureAwait(false);
    }

    private async Task<TreeReply[]> ReadRepliesAsync(int count, CancellationToken cancellation)
    {
        var replies = new TreeReply[count];
        for (var i = 0; i < count; i++)
        {
            var frame = await ReadFrameAsync(cancellation).ConfigureAwait(false);
            var error = (ErrorCode)BinaryPrimitives.ReadInt32BigEndian(frame.AsSpan(ErrorAt));
            replies[i] = new(error, frame.AsMemory(BodyAt));
        }
        return replies;
    }

    private async Task<byte[]> ReadFrameAsync(CancellationToken cancellation)
    {
        var head = new byte[Frames.LengthBytes];
        await _stream!.ReadExactlyAsync(head, cancellation).ConfigureAwait(false);
        var frame = BinaryPrimitives.ReadInt32BigEndian(head) is >= BodyAt and <= ReplyBytesMax and var length
            ? new byte[length]
            : throw new IOException("this is no port for ZooKeeper clients, or it needs TLS");
        await _stream.ReadExactlyAsync(frame, cancellation).ConfigureAwait(false);
        return frame;
    }
}
