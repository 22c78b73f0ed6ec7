using System.Globalization;
using System.Net;

namespace Synod.Client.Tests.Scheduling;

public sealed class ClusterClockTests
{
    /// <summary>The numbers are days ahead of the client's clock.</summary>
    [Theory]
    [InlineData("page 5 5 9", 5, 5)]
    [InlineData("page 0 5 5", 5, 5)]
    [InlineData("page 0 -5", -5, 0)]
    [InlineData("page 5", 0, 5)]
    [InlineData("hangs,date 9,page 5 5 9", 5, 5)]
    [InlineData("date 9,date 5,date 5", 5, 5)]
    [InlineData("down,date 5,date 9", 5, 9)]
    [InlineData("hangs,date 5,date 9", 5, 9)]
    [InlineData("text 1.5,text 999999999999999999", null, null)]
    [InlineData("date -5", -5, 0)]
    [InlineData("down,starts 5", null, null)]
    public async Task No_single_clock_decides(string servers, int? earliest, int? latest)
    {
        var answers = servers.Split(',');
        await using var client = new SynodClient(new SynodClientOptions
        {
            Endpoints = string.Join(',', answers.Select(static (_, index) => $"http://127.0.0.1:{index + 1}")),
            Connections = new Servers(answers),
            RequestTimeout = TimeSpan.FromHours(1),
        });

        var time = await client.Clock.ReadAsync(default).WaitAsync(TimeSpan.FromSeconds(30));

        Assert.Equal((earliest, latest), (DaysAhead(time?.Earliest), DaysAhead(time?.Latest)));
    }

    private static int? DaysAhead(DateTimeOffset? time) =>
        time is null ? null : (int)Math.Round((time.Value - DateTimeOffset.UtcNow).TotalDays);

    private sealed class Servers(string[] answers) : HttpMessageHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var words = answers[request.RequestUri!.Port - 1].Split(' ');
            if (words[0] == "text")
            {
                return new(HttpStatusCode.OK) { Content = new StringContent($$"""{"clocks":[{{words[1]}}]}""") };
            }
            var clocks = Array.ConvertAll(
                words[1..], days => DateTimeOffset.UtcNow.AddDays(int.Parse(days, CultureInfo.InvariantCulture)));
            var list = string.Join(',', clocks.Select(static clock => clock.ToUnixTimeMilliseconds()));
            await Task.Delay(words[0] == "hangs" ? Timeout.Infinite : 0, cancellationToken);
            return words[0] switch
            {
                "page" => new(HttpStatusCode.OK) { Content = new StringContent($$"""{"clocks":[{{list}}]}""") },
                "date" => new(HttpStatusCode.NotFound) { Headers = { Date = clocks[0] } },
                "starts" => new(HttpStatusCode.ServiceUnavailable) { Headers = { Date = clocks[0] } },
                _ => throw new HttpRequestException("refused"),
            };
        }
    }
}
