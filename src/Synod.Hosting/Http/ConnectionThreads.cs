using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Synod.Transport.Links;
using Synod.Transport.Tls;

namespace Synod.Hosting.Http;

/// <summary>
/// Chooses the threads of one connection. Short requests run <em>inline</em>: the thread for socket events parses them,
/// and the actor that ends them sends their answers. Both threads serve all connections, so any other work moves to the
/// thread pool first. See docs/decisions/0026 and 0032.
/// </summary>
/// <param name="connection">The connection.</param>
/// <param name="time">The clock for pauses; the system's by default.</param>
public sealed class ConnectionThreads(ConnectionContext connection, TimeProvider? time = null)
{
    /// <summary>The most received bytes that are parsed inline, and the longest value that is sent inline.</summary>
    public const int InlineBytesMax = 2048;

    /// <summary>The reader pauses once in so many returns to a thread that it has already left.</summary>
    internal const int ReturnsPerPause = 64;

    /// <summary>Within this time, a client that is faster than the receives fills the connection's buffer.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(2);

    /// <summary>Null with TLS, because encryption would delay the other connections.</summary>
    private readonly Socket? _socket = connection.Features.Get<TlsConnection>() is null
        ? connection.Features.Get<IConnectionSocketFeature>()?.Socket
        : null;

    private long _returns;

    /// <summary>Whether the connection may run on the thread for socket events and on an actor.</summary>
    public bool IsInline { get; private set; }

    /// <summary>Lets the next requests run inline.</summary>
    public void RunInline() => IsInline = IsInline || (_socket is not null && InlineCompletions.TryEnable(_socket));

    /// <summary>Continues on the thread pool, and stays there until <see cref="RunInline"/>.</summary>
    public ConfiguredTaskAwaitable MoveToPoolAsync()
    {
        var isOnPool = Thread.CurrentThread.IsThreadPoolThread;
        var wait = Task.CompletedTask;
        if (IsInline)
        {
            IsInline = false;
            InlineCompletions.Disable(_socket!);
        }
        else if (!isOnPool && ++_returns % ReturnsPerPause == 0)
        {
            // Kestrel's receive loop keeps its thread until the socket is empty or the buffer is full. With a fast
            // client and a fast reader, neither would ever happen.
            wait = Task.Delay(Pause, time ?? TimeProvider.System);
        }
        return wait.ConfigureAwait(isOnPool ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.ForceYielding);
    }
}
