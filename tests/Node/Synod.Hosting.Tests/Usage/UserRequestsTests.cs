using System.Text;
using Synod.Contracts.Frames;
using Synod.Hosting.Load;

namespace Synod.Hosting.Tests.Usage;

public sealed class UserRequestsTests
{
    private readonly Clock _clock = new();
    private readonly NodeLoad _load;

    public UserRequestsTests() => _load = new NodeLoad(_clock);

    private UserRequests Redis => _load.Of("redis");

    [Theory]
    [InlineData(10)]
    [InlineData(60)]
    [InlineData(RequestHistory.SecondsMax)]
    public void Only_the_requests_of_the_last_seconds_count(int seconds)
    {
        Redis.Of("early").AddRequests(1);
        for (var second = 0; second < 1003; second++)
        {
            Redis.Of("steady").AddRequests(5);
            Redis.Of("steady").AddSent(100);
            Pass(seconds: 1);
        }

        Assert.Equal([new("steady", "redis", 5 * seconds, 0, 100 * seconds)], _load.Recent(seconds, onlyUser: null));
    }

    [Fact]
    public void Many_users_have_a_bounded_number_of_series_and_no_request_is_lost()
    {
        AddUsers(UserRequests.UsersMax + 7);

        var series = Series();
        Assert.Equal(UserRequests.LabelsMax + 2, series.Count);
        Assert.Equal(UserRequests.UsersMax + 7, series.Values.Sum());
        var rows = _load.Recent(60, onlyUser: null).ToList();
        Assert.Equal(UserRequests.UsersMax + 1, rows.Count);
        Assert.Equal(7, rows.Single(static row => row.User is null).Requests);
        Assert.Equal([new("user 700", "redis", 1, 0, 0)], _load.Recent(60, "user 700"));
    }

    [Fact]
    public void Idle_users_make_room_and_the_counter_of_the_others_does_not_fall()
    {
        AddUsers(UserRequests.LabelsMax + 3);

        Pass(RequestHistory.SecondsMax + 20);
        Redis.Of("(others)").AddRequests(9);

        Assert.Equal(new Dictionary<string, int> { [""] = 0, [@"\\x28others)"] = 9, ["(others)"] = 3 }, Series());
    }

    [Fact]
    public void The_answer_of_a_member_fits_into_an_inquiry_and_keeps_its_sum_and_its_busiest_users()
    {
        List<LoadRow> rows =
            [.. Enumerable.Range(1, 3000).Select(n => new LoadRow($"{n}".PadRight(256, '日'), "s3", n, 0, 0))];

        var bytes = LoadMessages.Write(rows);

        Assert.InRange(bytes.Length, 0, HandshakeCodec.InquiryBytesMax);
        var read = LoadMessages.ReadRows(bytes)!;
        Assert.Equal(rows[^1], read[0]);
        Assert.Equal(rows.Sum(static row => row.Requests), read.Sum(static row => row.Requests));
        Assert.Null(LoadMessages.ReadRows(bytes.AsMemory(..^1)));
    }

    private void AddUsers(int count)
    {
        for (var number = 0; number < count; number++)
        {
            Redis.Of($"user {number}").AddRequests(1);
        }
    }

    private void Pass(int seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            if (++_clock.Seconds % RequestHistory.SampleInterval.TotalSeconds == 0)
            {
                _load.Sample();
            }
        }
    }

    /// <summary>The requests by the label <c>user</c>.</summary>
    private Dictionary<string, int> Series()
    {
        var text = new StringBuilder();
        _load.WriteMetrics(text);
        return text.ToString().Split('\n')
            .Where(static line => line.StartsWith("synod_user_requests_total{", StringComparison.Ordinal))
            .ToDictionary(static line => line.Split('"')[3], static line => int.Parse(line.Split(' ')[^1], null));
    }

    private sealed class Clock : TimeProvider
    {
        public long Seconds { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Seconds;
    }
}
