using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Synod.Node.Logging;

namespace Synod.Hosting.Serving;

/// <summary>
/// Counts and logs the requests that one API refuses at a limit, because many libraries ignore or hide such an error.
/// Any thread may call it.
/// </summary>
internal sealed partial class LimitRefusals(string api, ILogger log, TimeProvider time)
{
    /// <summary>The most different errors that get a line in one <see cref="Interval"/>.</summary>
    public const int ErrorsMax = 8;

    private const int ErrorCharactersMax = 300;

    public static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly HashSet<string> _logged = new(StringComparer.Ordinal);
    private long _intervalBegan;
    private long _count;

    /// <summary>Creates a counter without a log, for an API that has no host.</summary>
    public LimitRefusals()
        : this("", NullLogger.Instance, TimeProvider.System)
    {
    }

    public string Api => api;

    public long Count => Interlocked.Read(ref _count);

    /// <param name="error">What the client is told.</param>
    public void Add(string error)
    {
        Interlocked.Increment(ref _count);
        var shown = error[..Math.Min(error.Length, ErrorCharactersMax)];
        if (IsFirstInInterval(shown))
        {
            // The caller can be an actor or the thread for socket events, and a logger can block.
            _ = Task.Run(() => Refused(log, api, LogText.Sentence(shown)));
        }
    }

    [LoggerMessage(
        LogLevel.Warning,
        "A request is refused at a limit, and its client may ignore that. Equal refusals are not logged for a minute. "
        + "api={Api}: {Error}")]
    private static partial void Refused(ILogger log, string api, string error);

    private bool IsFirstInInterval(string error)
    {
        lock (_gate)
        {
            if (_logged.Count == 0 || time.GetElapsedTime(_intervalBegan) >= Interval)
            {
                _logged.Clear();
                _intervalBegan = time.GetTimestamp();
            }
            return _logged.Count < ErrorsMax && _logged.Add(error);
        }
    }
}
