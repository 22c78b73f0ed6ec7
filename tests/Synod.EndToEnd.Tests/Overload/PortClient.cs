using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Synod.EndToEnd.Tests.Overload;

/// <summary>One connection to a port of the node.</summary>
internal sealed class PortClient(ClientPort port) : IDisposable
{
    private const int ReceiveBytes = 16 * 1024;

    // With a small buffer, unread answers stay in the node.
    private readonly Socket _socket =
        new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true, ReceiveBufferSize = ReceiveBytes };

    /// <summary>Runs the steps on a new connection.</summary>
    /// <returns>Null after success; otherwise the error.</returns>
    public static async Task<string?> RunAsync(ClientPort port, Step[] steps, CancellationToken ends)
    {
        using var client = new PortClient(port);
        return await client.BeginAsync(steps, default, ends);
    }

    /// <summary>Connects, runs the steps, and then sends bytes whose answers it never reads.</summary>
    /// <returns>Null after success; otherwise the error.</returns>
    public async Task<string?> BeginAsync(Step[] steps, ReadOnlyMemory<byte> then, CancellationToken ends)
    {
        try
        {
            await _socket.ConnectAsync(IPAddress.Loopback, port.Number, ends);
            if (await ContinueAsync([.. port.Greeting, .. steps], ends) is { } error)
            {
                return error;
            }
            await _socket.SendAsync(then, ends);
            return null;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            return e.Message;
        }
    }

    /// <summary>Runs further steps. Returns null after success, and otherwise the error.</summary>
    public async Task<string?> ContinueAsync(Step[] steps, CancellationToken ends)
    {
        foreach (var step in steps)
        {
            await _socket.SendAsync(step.Request, ends);
            if (await ReceiveAsync(step.Success, ends) is { } error)
            {
                return error;
            }
        }
        return null;
    }

    /// <summary>Reads and discards bytes. Returns false at the end of the connection.</summary>
    public async Task<bool> TryReadAsync(int bytes, CancellationToken ends)
    {
        await using var stream = new NetworkStream(_socket);
        return await stream.ReadAtLeastAsync(new byte[bytes], bytes, throwOnEndOfStream: false, ends) == bytes;
    }

    public async Task SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken ends) =>
        await _socket.SendAsync(bytes, ends);

    public void Dispose() => _socket.Dispose();

    private async Task<string?> ReceiveAsync(string success, CancellationToken ends)
    {
        var (buffer, text) = (new byte[ReceiveBytes], "");
        while (!port.Failure.IsMatch(text))
        {
            if (text.Contains(success, StringComparison.Ordinal))
            {
                return null;
            }
            var count = await _socket.ReceiveAsync(buffer, ends);
            if (count == 0)
            {
                return $"closed after: {text}";
            }
            text += Encoding.Latin1.GetString(buffer, 0, count);
        }
        return text;
    }
}
