using System.Diagnostics;
using System.Globalization;
using Microsoft.Extensions.Logging;
using Synod.TypedState.Commands;
using Synod.TypedState.Versions;

namespace Synod.Typed;

/// <summary>
/// Times the commands of a writer. They run one at a time, so a slow one makes others fail, whose errors must name it.
/// </summary>
internal sealed class SlowCommands(TimeSpan requestTimeout, ILogger log)
{
    private readonly TimeSpan _slow = requestTimeout / 10;
    private volatile Run? _running;
    private volatile Run? _lastSlow;

    /// <inheritdoc cref="TransactionBuilder.TryAdd"/>
    public bool TryAdd(TransactionBuilder builder, IWork command, out Attempt attempt)
    {
        var run = _running = new Run(command.Name, Stopwatch.GetTimestamp());
        var isAdded = builder.TryAdd(command, out attempt);
        if (run.Time >= _slow && command is not Upkeep.Step)
        {
            _lastSlow = run with { Ended = Stopwatch.GetTimestamp() };
            log.ApplyWasSlow(run.Name, (long)run.Time.TotalMilliseconds);
        }
        _running = null;
        return isAdded;
    }

    /// <summary>The end of an error's message; empty if no slow command has run since a timestamp.</summary>
    public string Since(long began) =>
        (_running is { } running && running.Time >= _slow ? running : _lastSlow) is { } run && !(run.Ended < began)
            ? string.Create(
                CultureInfo.InvariantCulture,
                $"; {run.Name}.Apply has taken {run.Time.TotalSeconds:F1} s, and other commands wait for it")
            : "";

    private sealed record Run(string Name, long Began, long? Ended = null)
    {
        public TimeSpan Time => Stopwatch.GetElapsedTime(Began, Ended ?? Stopwatch.GetTimestamp());
    }
}
