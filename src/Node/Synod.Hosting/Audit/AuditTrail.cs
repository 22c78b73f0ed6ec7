using System.Globalization;
using Microsoft.Extensions.Logging;
using Synod.Node.Logging;

namespace Synod.Hosting.Audit;

/// <summary>
/// Writes one line for each change of rights or members, each copy of the data, each deletion of a range, and each
/// denied request. Any thread may call it. The thread pool writes the lines in their order, because a logger can block.
/// See docs/operate/security.md.
/// </summary>
internal sealed class AuditTrail(ILogger log, TimeProvider time) : IDisposable
{
    public const string Category = "audit";

    public const string LoginAction = "login";

    /// <summary>
    /// Any client can cause a denial, so further ones in an <see cref="Interval"/> are only counted. Failed logins have
    /// this limit for themselves. Otherwise other denials could hide the guessing of passwords.
    /// </summary>
    public const int DenialsMax = 10;

    /// <summary>The most lines that wait for the logger. Further ones are only counted.</summary>
    public const int WaitingMax = 8192;

    /// <summary>Any user can delete ranges at any rate, so these lines leave room for the others.</summary>
    public const int WaitingMaxForDeletions = WaitingMax / 2;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>A blocked logger must not keep a node from stopping.</summary>
    private static readonly TimeSpan LastLinesWithin = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private Task _written = Task.CompletedTask;
    private int _waiting;
    private long _denials;
    private long _logins;
    private long _dropped;
    private bool _isCounting;

    /// <summary>Returns false if the line is only counted.</summary>
    public bool Record(
        in AuditClient client, string action, AuditObject subject, AuditResult result, int waitingMax = WaitingMax)
    {
        // A request can fail before its rights are checked. Without a limit, a stranger could displace the changes.
        var isDenial = result == AuditResult.Denied || (result == AuditResult.Failed && client.User.Length == 0);
        lock (_gate)
        {
            var isSuppressed = isDenial && (action == LoginAction ? ++_logins : ++_denials) > DenialsMax;
            var isDropped = !isSuppressed && Volatile.Read(ref _waiting) >= waitingMax;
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
            var suppressed = Math.Max(0, _denials - DenialsMax) + Math.Max(0, _logins - DenialsMax);
            AddCount("suppressed", suppressed, AuditResult.Denied);
            AddCount("dropped", _dropped, AuditResult.Unknown);
            (_denials, _logins, _dropped, _isCounting) = (0, 0, 0, false);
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
            var (user, address) = (LogText.Of(client.User), LogText.Of(client.Address?.ToString() ?? ""));
            var (api, name) = (LogText.Of(client.Api), LogText.Of(action));
            var (about, end) = (subject.ToString(), TextOf(result));
#pragma warning disable CA1727, CA1848, CA1873 // JSON has the names of the text. The generator cannot name one object.
            log.LogInformation(
                "audit time={time} user={user} address={address} api={api} action={action} object={object} "
                + "result={result}", stamp, user, address, api, name, about, end);
#pragma warning restore CA1727, CA1848, CA1873
        }
    }
}
