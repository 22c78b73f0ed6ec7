using System.Collections.Concurrent;

namespace Synod.Hosting.Load;

/// <summary>The requests of one API, by user. Any thread may use it.</summary>
internal sealed class UserRequests
{
    /// <summary>Further users share one history.</summary>
    public const int UsersMax = 1000;

    /// <summary>Further users share one series in the metrics.</summary>
    public const int LabelsMax = 50;

    private readonly ConcurrentDictionary<string, RequestHistory> _users = new(StringComparer.Ordinal);
    private readonly RequestHistory _anonymous = new(TimeSpan.Zero) { HasLabel = true };
    private readonly RequestHistory _others = new(TimeSpan.Zero);
    private readonly Lock _gate = new();
    private readonly TimeProvider _time;
    private readonly long _began;

    private volatile bool _isFull;
    private int _labels;

    /// <summary>The totals of forgotten users without a label. Otherwise their shared counter would fall.</summary>
    private Traffic _forgotten;

    public UserRequests(TimeProvider time)
    {
        _time = time;
        _began = time.GetTimestamp();
    }

    private TimeSpan Now => _time.GetElapsedTime(_began);

    private IEnumerable<(string? User, RequestHistory History)> All =>
        [("", _anonymous), (null, _others), .. _users.Select(static each => ((string?)each.Key, each.Value))];

    /// <summary>Where to count. Do not keep the result, because an idle user can be forgotten.</summary>
    /// <param name="user">A verified name, or empty. Otherwise a stranger could fill the table.</param>
    public RequestHistory Of(string user) => user.Length == 0 ? _anonymous
        : _users.TryGetValue(user, out var history) ? history
        : _isFull ? _others
        : Add(user);

    /// <summary>Call it at each <see cref="RequestHistory.SampleInterval"/>.</summary>
    public void Sample()
    {
        lock (_gate)
        {
            var now = Now;
            foreach (var (_, history) in All)
            {
                history.Sample(now);
            }
            // With few users, each keeps its series for good.
            if (_users.Count > LabelsMax)
            {
                ForgetIdleUsers(now);
            }
        }
    }

    /// <summary>The users with traffic in the last seconds. The user null stands for those beyond the limit.</summary>
    public List<(string? User, Traffic Traffic)> Recent(int seconds)
    {
        lock (_gate)
        {
            var now = Now;
            var start = now - TimeSpan.FromSeconds(seconds);
            return
            [
                .. All.Select(each => (each.User, Traffic: each.History.Since(start, now)))
                    .Where(static each => each.Traffic != default),
            ];
        }
    }

    /// <summary>The totals for the metrics. The user null stands for all without a label.</summary>
    public List<(string? User, Traffic Traffic)> Totals()
    {
        lock (_gate)
        {
            var all = All.ToLookup(static each => each.History.HasLabel);
            List<(string? User, Traffic Traffic)> totals =
                [.. all[true].Select(static each => (each.User, each.History.Total))];
            var others = all[false].Aggregate(_forgotten, static (sum, each) => sum + each.History.Total);
            return others == default ? totals : [.. totals, (null, others)];
        }
    }

    private RequestHistory Add(string user)
    {
        lock (_gate)
        {
            if (_users.TryGetValue(user, out var added) || _isFull)
            {
                return added ?? _others;
            }
            var history = new RequestHistory(Now) { HasLabel = _labels < LabelsMax };
            _users[user] = history;
            _labels += history.HasLabel ? 1 : 0;
            _isFull = _users.Count == UsersMax;
            return history;
        }
    }

    private void ForgetIdleUsers(TimeSpan now)
    {
        foreach (var (user, history) in _users.Where(each => each.Value.IsIdle(now)))
        {
            _users.TryRemove(user, out _);
            _isFull = false;
            if (history.HasLabel)
            {
                _labels--;
            }
            else
            {
                _forgotten += history.Total;
            }
        }
    }
}
