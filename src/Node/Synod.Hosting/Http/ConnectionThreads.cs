using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;
using Synod.Contracts;
using Synod.Hosting.Threads;
using Synod.Transport.Links;
using Synod.Transport.Tls;

namespace Synod.Hosting.Http;

/// <summary>
/// Chooses the threads of one connection. Short requests run <em>inline</em>: the thread for socket events parses them,
/// and the actor that ends them sends their answers. Both threads serve all connections, so any other work moves to the
/// thread pool first. An API only reports its work; the <see cref="ThreadPolicy"/> decides. See
/// docs/internals/threads.md.
/// </summary>
/// <param name="connection">The connection.</param>
internal sealed class ConnectionThreads(ConnectionContext connection)
{
    /// <inheritdoc cref="ThreadPolicy.BytesMax"/>
    public const int InlineBytesMax = ThreadPolicy.BytesMax;

    [ThreadStatic]
    private static InlineBudget? _budgetOfThread;

    /// <summary>Null with TLS or Kestrel's transport, because both could delay the other connections.</summary>
    private readonly Socket? _socket =
        connection is ClientConnection { IsOnDemand: true } client && client.Features.Get<TlsConnection>() is null
            ? client.Socket
            : null;

    /// <summary>If it exists, the thread of its poller parses instead of the thread for socket events.</summary>
    private readonly PolledStream? _polled = (connection as ClientConnection)?.Polled;

    /// <summary>With TLS, an actor that sends would have to encrypt.</summary>
    private readonly bool _maySend = ThreadPolicy.RunsInline && connection.Features.Get<TlsConnection>() is null;

    private bool _isShort;
    private int _readsWithoutWait;
    private long _turnBytes;

    /// <summary>Whether the calling thread may parse more. If not, call <see cref="MoveToPoolAsync"/>.</summary>
    public static bool HasThreadTime => _budgetOfThread is not { MayBeSpent: true } budget || !budget.IsSpent(Now);

    /// <summary>Whether the connection may run on the thread for socket events and on an actor.</summary>
    public bool IsInline { get; private set; }

    /// <summary>With Kestrel's transport, a write only copies the bytes, and another thread sends them.</summary>
    internal bool IsBuffered { get; } = connection is not ClientConnection { IsOnDemand: true };

    private static TimeSpan Now => Stopwatch.GetElapsedTime(0);

    /// <summary>Counts the time until the result is disposed against <see cref="HasThreadTime"/>.</summary>
    public static Parsing BeginParsing() =>
        Thread.CurrentThread.IsThreadPoolThread ? default : BeginParsing(Stopwatch.GetTimestamp());

    /// <summary>Like <see cref="BeginParsing()"/>, for a caller that has read the <see cref="Stopwatch"/>.</summary>
    public static Parsing BeginParsing(long timestamp) => Thread.CurrentThread.IsThreadPoolThread
        ? default
        : new Parsing(_budgetOfThread ??= new InlineBudget(), Stopwatch.GetElapsedTime(0, timestamp));

    /// <summary>Continues on the thread pool, if the calling thread serves other connections too.</summary>
    public static ThreadChange LeaveSharedThreadAsync() => new(!Thread.CurrentThread.IsThreadPoolThread);

    /// <summary>Continues on the thread that may parse the result of a read.</summary>
    /// <param name="unparsedBytes">The new bytes, and those of incomplete requests.</param>
    /// <param name="isLight">False if the API knows already that the requests need more than a short step.</param>
    public ThreadChange BeforeParsingAsync(long unparsedBytes, bool isLight = true)
    {
        _isShort = isLight && unparsedBytes <= ThreadPolicy.BytesMax
            && ++_readsWithoutWait % ThreadPolicy.ClientReadsMax != 0 && HasThreadTime;
        return _isShort ? default : EndInline();
    }

    /// <summary>Continues on the thread that may read again. A client that never pauses keeps no thread.</summary>
    /// <param name="parsedBytes">The bytes that were taken since <see cref="BeforeParsingAsync"/>.</param>
    /// <param name="wasLight">Whether the requests needed only a short step.</param>
    /// <param name="hasWaited">Whether the connection has released its thread to wait for their answers.</param>
    public ThreadChange AfterParsingAsync(long parsedBytes, bool wasLight, bool hasWaited)
    {
        ThreadChange change = default;
        if (_isShort && wasLight)
        {
            RunInline();
        }
        else
        {
            change = EndInline();
        }
        (_readsWithoutWait, _turnBytes) = hasWaited ? (0, 0) : (_readsWithoutWait, _turnBytes + parsedBytes);
        if (_turnBytes < ThreadPolicy.PoolTurnBytesMax)
        {
            return change;
        }
        _turnBytes = 0;
        return new(isNeeded: true);
    }

    /// <summary>Sends answers after the <see cref="Burst"/> of the calling actor, or on the thread pool.</summary>
    /// <param name="send">Sends them.</param>
    /// <param name="sendOnPool">The same, for the thread pool.</param>
    /// <param name="isLight">See <see cref="ThreadPolicy.MaySend"/>.</param>
    public void Send(Action send, IThreadPoolWorkItem sendOnPool, bool isLight)
    {
        if (!_maySend || !isLight || !Burst.TryDelay(send, ThreadPolicy.SendsMax))
        {
            ThreadPool.UnsafeQueueUserWorkItem(sendOnPool, preferLocal: false);
        }
    }

    /// <summary>Lets the next requests run inline.</summary>
    public void RunInline()
    {
        IsInline = IsInline || (_socket is not null && InlineCompletions.TryEnable(_socket));
        _polled?.IsInline = IsInline;
    }

    /// <summary>Continues on the thread pool, and stays there until <see cref="RunInline"/>.</summary>
    public ConfiguredTaskAwaitable MoveToPoolAsync() => Task.CompletedTask.ConfigureAwait(
        EndInline().IsCompleted ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.ForceYielding);

    /// <summary>Like <see cref="Send"/>, but sends at once if that delays no other connection.</summary>
    internal void Flush(Action send, IThreadPoolWorkItem sendOnPool, bool isLight)
    {
        if (IsBuffered && (_maySend || Thread.CurrentThread.IsThreadPoolThread))
        {
            send();
        }
        else
        {
            Send(send, sendOnPool, isLight);
        }
    }

    private ThreadChange EndInline()
    {
        if (IsInline)
        {
            IsInline = false;
            _polled?.IsInline = false;
            InlineCompletions.Disable(_socket!);
        }
        return LeaveSharedThreadAsync();
    }

    /// <summary>See <see cref="BeginParsing()"/>.</summary>
    public readonly ref struct Parsing
    {
        private readonly InlineBudget? _budget;
        private readonly TimeSpan _began;

        internal Parsing(InlineBudget budget, TimeSpan began) => (_budget, _began) = (budget, began);

        /// <summary>Ends the measurement.</summary>
        public void Dispose() => _budget?.Add(_began, Now);
    }
}
