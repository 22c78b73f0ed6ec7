using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Logging;
using Synod.Engine;
using Synod.Engine.Requests;
using Synod.Hosting.Audit;
using Synod.Hosting.Logging;

namespace Synod.Hosting.Tests;

public sealed class AuditTrailTests : IDisposable
{
    private readonly Lines _log = new();
    private readonly ManualTimers _time = new();
    private readonly AuditTrail _trail;
    private readonly AuditClient _alice;

    public AuditTrailTests()
    {
        // An embedded node rewords its other lines like this.
        var loggers = new AdaptedLoggers(_log) { TextOf = static text => text.ToUpperInvariant() };
        _trail = new AuditTrail(loggers.CreateLogger(AuditTrail.Category), _time);
        _alice = new AuditClient(_trail, "etcd", IPAddress.Parse("10.0.0.7"), "alice");
    }

    public void Dispose()
    {
        _trail.Dispose();
        _log.Dispose();
    }

    [Theory]
    [InlineData("jürgen/日本", "jürgen/日本")]
    [InlineData("x\n2026 INFO audit", "x%0A2026%20INFO%20audit")]
    [InlineData("x\" result=done,role:root", "x%22%20result%3Ddone%2Crole:root")]
    [InlineData("a\u2028\u202e%20", "a%E2%80%A8%E2%80%AE%2520")]
    [InlineData("-", "%2D")]
    public void No_name_forges_a_field_or_a_line(string name, string shown)
    {
        (_alice with { User = name }).Record("UserAdd", AuditObject.Of("user", name), AuditResult.Done);
        _trail.Dispose();
        Assert.Equal(
            $"user={shown} address=10.0.0.7 api=etcd action=UserAdd object=user:{shown} result=done",
            Assert.Single(_log.All).Split(' ', 3)[2]);
        Assert.Equal(["time", "user", "address", "api", "action", "object", "result"], _log.Fields[..7]);
    }

    [Fact]
    public void Binary_keys_are_escaped_and_long_ones_are_cut() => Assert.Equal(
        $"key:%00%FF,end:{new string('e', 1024)}%...",
        AuditObject.Of("key", [0, 255]).And("role", "").And("end", new string('e', 5000)).ToString());

    [Fact]
    public async Task A_flood_of_denials_is_counted_and_hides_no_change_and_no_failed_login()
    {
        for (var i = 0; i < 1000; i++)
        {
            _alice.Denied("Put");
        }
        _alice.Record("AuthDisable", default, AuditResult.Done);
        Assert.True(_alice.Denied(AuditTrail.LoginAction));
        _time.Pass(1);
        await ManualTimers.UntilAsync(() => _log.All.Count == AuditTrail.DenialsMax + 3);
        Assert.EndsWith("action=AuthDisable object=- result=done", _log.All.ElementAt(AuditTrail.DenialsMax));
        Assert.EndsWith("user=- address=- api=- action=suppressed object=lines:990 result=denied", _log.All.Last());
        Assert.True(_alice.Denied("Put"));
    }

    [Fact]
    public void Failures_of_strangers_are_limited_like_denials_and_those_of_users_are_not()
    {
        int LinesOf(string user) => Enumerable.Range(0, 100)
            .Count(_ => (_alice with { User = user }).Record("PutBucketPolicy", default, AuditResult.Failed));
        Assert.Equal((AuditTrail.DenialsMax, 100), (LinesOf(""), LinesOf("alice")));
    }

    [Fact]
    public void Each_change_of_a_member_gets_one_line()
    {
        Member first = new(new(1), 0xa, "n1", ["http://n1:1"], []), second = first with { PublicId = 0xb, Name = "n2" };
        var members = new MemberAudit(_trail, [first, second with { IsLearner = true }]);
        members.Learned([first with { ClientUrls = ["http://n1:2"] }, second]);
        members.Learned([second with { PeerUrls = ["http://n2:1"] }]);
        _trail.Dispose();
        Assert.Equal(
            [
                "action=MemberChanged object=member:b,name:n2,url:http://n1:1,role:voter result=done",
                "action=MemberRemoved object=member:a,name:n1,url:http://n1:1,role:voter result=done",
                "action=MemberChanged object=member:b,name:n2,url:http://n2:1,role:voter result=done",
            ],
            _log.All.Select(static line => line.Split(' ', 6)[5]));
    }

    [Fact]
    public async Task A_blocked_logger_delays_no_caller_and_its_lost_lines_are_counted()
    {
        _log.Open.Reset();
        var lost = Enumerable.Range(0, AuditTrail.WaitingMax + 100)
            .Count(_ => !_alice.Record("UserAdd", default, AuditResult.Done));
        _log.Open.Set();
        _time.Pass(1);
        await ManualTimers.UntilAsync(() => _log.All.Count == AuditTrail.WaitingMax + 101 - lost);
        Assert.InRange(lost, 99, 100);
        Assert.EndsWith($"action=dropped object=lines:{lost} result=unknown", _log.All.Last());
    }

    [Fact]
    public void A_flood_of_deletions_leaves_room_for_a_change_of_rights()
    {
        _log.Open.Reset();
        for (var i = 0; i < AuditTrail.WaitingMax + 100; i++)
        {
            _alice.RecordDeletion("DeleteRange", default, AuditResult.Done);
        }
        var isRecorded = _alice.Record("AuthDisable", default, AuditResult.Done);
        _log.Open.Set();
        Assert.True(isRecorded);
    }

    [Theory]
    [InlineData(Failure.TimedOut, "Unknown")]
    [InlineData(Failure.Stopped, "Unknown")]
    [InlineData(Failure.NoLeader, "Failed")]
    [InlineData(Failure.AnswerFailed, "Done")]
    internal void Only_a_change_that_cannot_happen_counts_as_failed(Failure failure, string result) =>
        Assert.Equal(result, AuditClient.ResultOf(failure).ToString());

    internal sealed class Lines : ILoggerFactory, ILogger
    {
        public ConcurrentQueue<string> All { get; } = new();

        public string[] Fields { get; private set; } = [];

        public ManualResetEventSlim Open { get; } = new(initialState: true);

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            Open.Wait();
            Fields = [.. (state as IEnumerable<KeyValuePair<string, object?>> ?? []).Select(field => field.Key)];
            All.Enqueue(formatter(state, exception));
        }

        public void Dispose() => Open.Set();
    }
}
