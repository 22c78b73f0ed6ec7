using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Synod.Transport.Links;
using Synod.Transport.Tls;

namespace Synod.Api.Redis.Connections;

/// <summary>
/// Chooses the threads of one connection. Short commands run <em>inline</em>: the thread for socket events parses them,
/// and the core of the registers sends their answers. Both threads serve all connections, so any other work moves to
/// the thread pool first. See docs/decisions/0026.
/// </summary>
internal sealed class ConnectionThreads(ConnectionContext connection)
{
    /// <summary>The most received bytes that are parsed inline, and the longest value that is sent inline.</summary>
    public const int InlineBytesMax = 2048;

    /// <summary>The most answers that are sent inline together.</summary>
    public const int InlineAnswersMax = 16;

    /// <summary>Null with TLS, because encryption would delay the other connections.</summary>
    private readonly Socket? _socket = connection.Features.Get<TlsConnection>() is null
        ? connection.Features.Get<IConnectionSocketFeature>()?.Socket
        : null;

    /// <summary>Whether the connection may run on the thread for socket events and on the core.</summary>
    public bool IsInline { get; private set; }

    /// <summary>Lets the next commands run inline.</summary>
    public void RunInline() => IsInline = IsInline || (_socket is not null && InlineCompletions.TryEnable(_socket));

    /// <summary>Continues on the thread pool, and stays there until <see cref="RunInline"/>.</summary>
    public ConfiguredTaskAwaitable MoveToPoolAsync()
    {
        if (IsInline)
        {
            IsInline = false;
            InlineCompletions.Disable(_socket!);
        }
        return Task.CompletedTask.ConfigureAwait(
            Thread.CurrentThread.IsThreadPoolThread ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.ForceYielding);
    }
}
