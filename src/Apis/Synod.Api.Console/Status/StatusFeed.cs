using System.Text;
using System.Threading.Channels;
using Microsoft.AspNetCore.Http;

namespace Synod.Api.Console.Status;

/// <summary>
/// Sends reports as server-sent events. All streams share one timer and the bytes of each report. The timer runs only
/// while a stream is open.
/// </summary>
internal sealed class StatusFeed : IAsyncDisposable
{
    private const int StreamsMax = 100;
    private const int ChecksPerReport = 4;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    private readonly Lock _gate = new();
    private readonly List<Channel<byte[]>> _streams = [];
    private readonly Func<NodeReport> _read;
    private readonly ITimer _timer;
    private NodeReport? _sent;
    private int _checks;
    private bool _isClosed;

    public StatusFeed(Func<NodeReport> read, TimeProvider time)
    {
        _read = read;
        _timer = time.CreateTimer(_ => Check(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Sends reports until the client leaves or loses its rights, or the node stops.</summary>
    public async Task StreamAsync(HttpContext http, Func<ValueTask<bool>> isAllowed)
    {
        // A slow client skips reports, so it holds at most one.
        var stream = Channel.CreateBounded<byte[]>(
            new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });
        stream.Writer.TryWrite(EventOf(_read()));
        if (!TryAdd(stream))
        {
            await Answers.Error(
                http, StatusCodes.Status503ServiceUnavailable, "Too many consoles are open, or the node is stopping.")
                .ConfigureAwait(false);
            return;
        }
        try
        {
            using var leaving = http.RequestAborted.Register(() => stream.Writer.TryComplete());
            http.Response.ContentType = "text/event-stream";
            http.Response.Headers["X-Accel-Buffering"] = "no"; // Otherwise nginx delays the events.
            await foreach (var report in stream.Reader.ReadAllAsync().ConfigureAwait(false))
            {
                if (HttpMethods.IsHead(http.Request.Method) || !await isAllowed().ConfigureAwait(false))
                {
                    break;
                }
                await http.Response.Body.WriteAsync(report).ConfigureAwait(false);
            }
        }
        finally
        {
            Remove(stream);
        }
    }

    public ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _isClosed = true;
            _streams.ForEach(static stream => stream.Writer.TryComplete());
            _streams.Clear();
        }
        return _timer.DisposeAsync();
    }

    private bool TryAdd(Channel<byte[]> stream)
    {
        lock (_gate)
        {
            if (_isClosed || _streams.Count == StreamsMax)
            {
                return false;
            }
            if (_streams.Count == 0)
            {
                _timer.Change(CheckInterval, CheckInterval);
            }
            _streams.Add(stream);
            return true;
        }
    }

    private void Remove(Channel<byte[]> stream)
    {
        lock (_gate)
        {
            if (_streams.Remove(stream) && _streams.Count == 0)
            {
                _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            }
        }
    }

    private void Check()
    {
        lock (_gate)
        {
            var report = _read();
            if (++_checks == ChecksPerReport || _sent is null || report.HasNewsSince(_sent))
            {
                (_sent, _checks) = (report, 0);
                var bytes = EventOf(report);
                _streams.ForEach(stream => stream.Writer.TryWrite(bytes));
            }
        }
    }

    private static byte[] EventOf(NodeReport report) => Encoding.UTF8.GetBytes($"data: {Answers.TextOf(report)}\n\n");
}
