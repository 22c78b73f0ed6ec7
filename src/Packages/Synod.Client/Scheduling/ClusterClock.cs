using System.Diagnostics;
using System.Net;
using System.Text.Json;
using Synod.Client.Etcd;

namespace Synod.Client.Scheduling;

/// <summary>
/// Reads the clocks of all members from the page <c>/time</c> of any one. etcd lacks that page, so each of its
/// endpoints gives its own clock in the Date header. A delay only makes a reading earlier.
/// </summary>
internal sealed class ClusterClock(EtcdClient client) : IScheduleClock
{
    /// <summary>A timer can fire a little early, and a wait below a millisecond would spin.</summary>
    private static readonly TimeSpan WaitMin = TimeSpan.FromMilliseconds(20);

    /// <summary>The wait for further endpoints after a majority. A frozen one would otherwise delay each run.</summary>
    private static readonly TimeSpan MinorityWaitMax = TimeSpan.FromMilliseconds(250);

    /// <summary>Whether the clock of a single server counts alone, so that all clients read the same time.</summary>
    public bool TrustsSingleServer { get; init; }

    public async Task<TimeBounds?> ReadAsync(CancellationToken cancellation)
    {
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var singles = new List<Answer>();
        var requests = client.Endpoints.Distinct().Select(endpoint => AskAsync(endpoint, enough.Token)).ToList();
        await foreach (var request in Task.WhenEach(requests).ConfigureAwait(false))
        {
            if (await request.ConfigureAwait(false) is not { } answer)
            {
                continue;
            }
            if (answer.IsOfCluster)
            {
                return BoundsOf([answer]);
            }
            singles.Add(answer);
            if (2 * singles.Count > requests.Count)
            {
                enough.CancelAfter(MinorityWaitMax);
            }
        }
        return BoundsOf(singles);
    }

    public Task WaitAsync(DateTimeOffset now, DateTimeOffset until, CancellationToken cancellation) =>
        Task.Delay(until - now > WaitMin ? until - now : WaitMin, cancellation);

    private TimeBounds? BoundsOf(List<Answer> answers)
    {
        List<DateTimeOffset> clocks =
        [
            .. from answer in answers.OrderBy(static each => each.Endpoint.AbsoluteUri, StringComparer.Ordinal)
               from clock in answer.Clocks
               select clock + Stopwatch.GetElapsedTime(answer.Arrived),
        ];
        return clocks.Count == 0 ? null : TimeBounds.Of(clocks, TrustsSingleServer ? clocks[0] : DateTimeOffset.UtcNow);
    }

    private async Task<Answer?> AskAsync(Uri endpoint, CancellationToken cancellation)
    {
        try
        {
            using var response = await client.GetPageAsync(endpoint, "/time", cancellation).ConfigureAwait(false);
            if (response is { StatusCode: HttpStatusCode.NotFound, Headers.Date: { } date })
            {
                return new Answer(endpoint, [date], IsOfCluster: false);
            }
            response.EnsureSuccessStatusCode();
            using var page = JsonDocument.Parse(
                await response.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false));
            var clocks = page.RootElement.GetProperty("clocks").EnumerateArray()
                .Select(static clock => DateTimeOffset.FromUnixTimeMilliseconds(clock.GetInt64()));
            return new Answer(endpoint, [.. clocks], IsOfCluster: true);
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException or JsonException
            or InvalidOperationException or KeyNotFoundException or FormatException or ArgumentOutOfRangeException)
        {
            return null; // The caller reports it if no endpoint answers.
        }
    }

    private sealed record Answer(Uri Endpoint, DateTimeOffset[] Clocks, bool IsOfCluster)
    {
        public long Arrived { get; } = Stopwatch.GetTimestamp();
    }
}
