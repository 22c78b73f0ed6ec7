using System.Collections.Concurrent;
using System.Text;
using Synod.Hosting.Metrics;

namespace Synod.Hosting.Load;

/// <summary>The requests that this member has served, by API and user. Any thread may use it.</summary>
internal sealed class NodeLoad(TimeProvider time)
{
    private readonly ConcurrentDictionary<string, UserRequests> _apis = new(StringComparer.Ordinal);

    public UserRequests Of(string api) => _apis.GetOrAdd(api, _ => new UserRequests(time));

    /// <inheritdoc cref="UserRequests.Sample"/>
    public void Sample()
    {
        foreach (var (_, users) in _apis)
        {
            users.Sample();
        }
    }

    /// <param name="seconds">How far to look back.</param>
    /// <param name="onlyUser">Null for all users.</param>
    public IEnumerable<LoadRow> Recent(int seconds, string? onlyUser) =>
        from api in _apis
        from each in api.Value.Recent(seconds)
        where onlyUser is null || each.User == onlyUser
        select new LoadRow(
            each.User, api.Key, each.Traffic.Requests, each.Traffic.ReceivedBytes, each.Traffic.SentBytes);

    public void WriteMetrics(StringBuilder text)
    {
        List<(string Labels, Traffic Traffic)> series =
        [
            .. from api in _apis.ToArray().OrderBy(static api => api.Key, StringComparer.Ordinal)
               from each in api.Value.Totals()
               select ($"api=\"{api.Key}\",user=\"{LabelOf(each.User)}\"", each.Traffic),
        ];
        Write("synod_user_requests_total", "Requests, by API and user.", static each => each.Requests);
        Write(
            "synod_user_received_bytes_total", "Bytes of requests, by API and user.",
            static each => each.ReceivedBytes);
        Write(
            "synod_user_sent_bytes_total", "Bytes of answers and events, by API and user.",
            static each => each.SentBytes);

        void Write(string name, string help, Func<Traffic, long> value)
        {
            PrometheusText.Header(text, name, "counter", help);
            foreach (var (labels, traffic) in series)
            {
                PrometheusText.Sample(text, name, labels, value(traffic));
            }
        }
    }

    /// <summary>No user gets the label of the others, because Prometheus refuses a series that appears twice.</summary>
    private static string LabelOf(string? user) => user is null ? "(others)"
        : PrometheusText.Escape(user == "(others)" ? @"\x28others)" : NameText.Of(user));
}
