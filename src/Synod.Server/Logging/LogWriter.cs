using System.Globalization;
using System.Threading.Channels;
using Synod.Server.CommandLine;

namespace Synod.Server.Logging;

/// <summary>
/// Writes log lines on its own thread, because the threads of a node must never wait for a terminal or a full pipe.
/// Lines that do not fit in the bounded queue are dropped, and a later line reports their number.
/// </summary>
internal sealed class LogWriter : IDisposable
{
    private const int LinesMax = 8192;
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The caller wakes the thread itself. Otherwise the wake would be a work item of the thread pool, and a blocked
    /// pool would silence the log.
    /// </summary>
    private readonly Channel<string> _lines = Channel.CreateBounded<string>(
        new BoundedChannelOptions(LinesMax) { SingleReader = true, AllowSynchronousContinuations = true });

    private readonly TextWriter _output;
    private readonly Thread _thread;
    private long _dropped;

    /// <summary>Starts to write to <paramref name="output"/>.</summary>
    public LogWriter(TextWriter output)
    {
        _output = output;
        _thread = new Thread(Run) { Name = "log", IsBackground = true };
        _thread.Start();
    }

    /// <summary>Queues a line without blocking.</summary>
    public void Post(string line)
    {
        if (!_lines.Writer.TryWrite(line))
        {
            Interlocked.Increment(ref _dropped);
        }
    }

    /// <summary>Writes the queued lines and ends. It does not wait long for an output that is blocked.</summary>
    public void Dispose()
    {
        if (_lines.Writer.TryComplete())
        {
            _thread.Join(DrainTimeout);
        }
    }

    private void Run()
    {
        var reader = _lines.Reader;
        try
        {
            while (reader.WaitToReadAsync().AsTask().GetAwaiter().GetResult())
            {
                while (reader.TryRead(out var line))
                {
                    _output.WriteLine(UrlSecrets.Mask(line));
                }
                if (Interlocked.Exchange(ref _dropped, 0) is > 0 and var dropped)
                {
                    _output.WriteLine(string.Create(CultureInfo.InvariantCulture,
                        $"{dropped} log lines were dropped, because the output was too slow"));
                }
                _output.Flush();
            }
        }
        catch (IOException)
        {
            // The pipe is closed. The node continues without a log.
            _lines.Writer.TryComplete();
        }
    }
}
