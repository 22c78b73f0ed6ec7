using System.Globalization;
using System.Text;
using Microsoft.Extensions.Logging;

namespace Synod.Hosting.Audit;

/// <summary>
/// Writes one line for each change of rights or members, each copy of the data, and each denied request. Any thread may
/// call it. The thread pool writes the lines in their order, because a logger can block. See docs/security.md.
/// </summary>
internal sealed partial class AuditTrail(ILogger log, TimeProvider time) : IDisposable
{
    public const string Category = "audit";

    /// <summary>Any client can cause a denial, so further ones in an <see cref="Interval"/> are only counted.</summary>
    public const int DenialsMax = 10;

    /// <summary>The most lines that wait for the logger. Further ones are only counted.</summary>
    public const int WaitingMax = 8192;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>A blocked logger must not keep a node from stopping.</summary>
    private static readonly TimeSpan LastLinesWithin = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private Task _written = Task.CompletedTask;
    private int _waiting;
    private long _denials;
    private long _dropped;
    private bool _isCounting;

    /// <summary>Returns false if the line is only counted.</summary>
    public bool Record(in AuditClient client, string action, AuditObject subject, AuditResult result)
    {
        // A request can fail before its rights are checked. Without a limit, a stranger could displace the changes.
        var isDenial = result == AuditResult.Denied || (result == AuditResult.Failed && client.User.Length == 0);
        lock (_gate)
        {
            var isSuppressed = isDenial && ++_denials > DenialsMax;
            var isDropped = !isSuppressed && Volatile.Read(ref _waiting) >= WaitingMax;
            _dropped += isDropped ? 1 : 0;
            if (!_isCounting && (isDropped || isDenial))
            {
                _isCounting = true;
                _ = EndIntervalLaterAsync();
            }
            if (isSuppressed || isDropped)
            {
                return false;
            }
            Add(client, action, subject, result);
            return true;
        }
    }

    /// <summary>Writes the waiting lines and counts.</summary>
    public void Dispose() => Task.WaitAny([EndInterval()], LastLinesWithin);

    /// <summary>A parameter <c>@object</c> would give its field the name with the at sign.</summary>
    [LoggerMessage(
        LogLevel.Information,
        "audit time={Time} user={User} address={Address} api={Api} action={Action} object={Object} result={Result}")]
    private static partial void Line(
        ILogger log, string time, string user, string address, string api, string action, string Object, string result);

    private static string TextOf(string name) =>
        name.Length == 0 ? AuditObject.Nothing : AuditObject.Escape(Encoding.UTF8.GetBytes(name));

    private static string TextOf(AuditResult result) => result switch
    {
        AuditResult.Done => "done",
        AuditResult.Begun => "begun",
        AuditResult.Failed => "failed",
        AuditResult.Denied => "denied",
        _ => "unknown",
    };

    private async Task EndIntervalLaterAsync()
    {
        await Task.Delay(Interval, time).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        _ = EndInterval();
    }

    private Task EndInterval()
    {
        lock (_gate)
        {
            AddCount("suppressed", _denials - DenialsMax, AuditResult.Denied);
            AddCount("dropped", _dropped, AuditResult.Unknown);
            (_denials, _dropped, _isCounting) = (0, 0, false);
            return _written;
        }
    }

    private void AddCount(string action, long lines, AuditResult result)
    {
        if (lines > 0)
        {
            var count = AuditObject.Of("lines", lines.ToString(CultureInfo.InvariantCulture));
            Add(new AuditClient(this, "", null, ""), action, count, result);
        }
    }

    private void Add(AuditClient client, string action, AuditObject subject, AuditResult result)
    {
        Interlocked.Increment(ref _waiting);
        _written = WriteAfterAsync(_written, time.GetUtcNow());

        async Task WriteAfterAsync(Task earlier, DateTimeOffset at)
        {
            // A logger that has thrown for one line still gets the next.
            await earlier.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            Interlocked.Decrement(ref _waiting);
            var stamp = at.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
            var (user, address) = (TextOf(client.User), TextOf(client.Address?.ToString() ?? ""));
            var (api, name, about, end) = (TextOf(client.Api), TextOf(action), subject.ToString(), TextOf(result));
            Line(log, stamp, user, address, api, name, about, end);
        }
    }
}
