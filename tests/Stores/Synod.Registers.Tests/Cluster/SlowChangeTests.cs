using System.Globalization;
using System.Text;
using Synod.Registers.Requests;

namespace Synod.Registers.Tests.Cluster;

/// <summary>Many clients run changes that compute for 12 ms each, as scripts can.</summary>
public sealed class SlowChangeTests
{
    private const int ChangeMilliseconds = 12;

    private readonly SlowFunction _function = new();
    private TimeSpan _longestStep;

    [Theory]
    [InlineData(1, 100)]
    [InlineData(3, 100)]
    [InlineData(5, 100)]
    [InlineData(3, 1)]
    [InlineData(5, 7)]
    public void Turns_stay_short_and_each_change_happens_once(int voters, int keys)
    {
        var cluster = Start(voters);

        var changes = Run(cluster, clients: 100, keys);

        Assert.InRange(_longestStep.TotalMilliseconds, ChangeMilliseconds, 5 * ChangeMilliseconds);
        Assert.All(changes, static change => Assert.Null(change.Failure));
        Assert.Equal(100, Enumerable.Range(0, keys).Sum(key => cluster.Read(voters, KeyOf(key))!.Length));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(1000)]
    public void Changes_that_find_no_time_are_refused_at_their_deadline_and_do_not_happen(int keys)
    {
        var cluster = Start(voters: 3);
        var began = cluster.Now;

        var changes = Run(cluster, clients: 1000, keys);

        Assert.InRange(cluster.Now - began, TimeSpan.Zero, new RegisterOptions().RequestTimeout * 1.1);
        Assert.Equal([null, RegisterFailure.TooManyRequests], changes.Select(static each => each.Failure).Distinct());
        Assert.Equal(
            changes.Count(static change => change.Failure is null),
            Enumerable.Range(0, keys).Sum(key => cluster.Read(2, KeyOf(key))?.Length ?? 0));
    }

    [Theory]
    [InlineData(100, false)]
    [InlineData(100, true)]
    [InlineData(1000, false)]
    [InlineData(1000, true)]
    public void Transactions_compute_in_short_turns_and_the_rest_is_refused(int clients, bool isReadOnly)
    {
        var cluster = Start(voters: 3);
        var requests = Enumerable.Range(0, clients).Select(key => new Pair(key, isReadOnly, _function)).ToList();
        requests.ForEach(request => cluster[1].Submit(request));

        RunUntil(cluster, () => requests.TrueForAll(static request => request.Result is not null));

        Assert.InRange(_longestStep.TotalMilliseconds, ChangeMilliseconds, 5 * ChangeMilliseconds);
        Assert.InRange(requests.Count(static request => request.Result == "Done"), 100, 250);
        Assert.Equal(clients == 100 ? "Done" : "TooManyRequests", requests[^1].Result);
        Assert.All(requests, static request => Assert.Equal(request.Result == "Done", request.HasComputed));
    }

    private static string KeyOf(int number) => number.ToString(CultureInfo.InvariantCulture);

    private TestCluster Start(int voters)
    {
        var cluster = new TestCluster(voters, function: _function);
        cluster.Change(1, "first", "set x");
        _function.Computes = () => cluster.Skip(ChangeMilliseconds);
        return cluster;
    }

    private List<TestChange> Run(TestCluster cluster, int clients, int keys)
    {
        var changes = Enumerable.Range(0, clients)
            .Select(client => cluster.Begin(1, KeyOf(client % keys), "append x")).ToList();
        RunUntil(cluster, () => changes.TrueForAll(static change => change.HasEnded));
        return changes;
    }

    private void RunUntil(TestCluster cluster, Func<bool> hasEnded)
    {
        var before = cluster.Now;
        cluster.Run(() =>
        {
            _longestStep = cluster.Now - before > _longestStep ? cluster.Now - before : _longestStep;
            before = cluster.Now;
            return hasEnded();
        });
    }

    private sealed class Pair(int number, bool isReadOnly, SlowFunction function)
        : ComputeRequest([Encoding.ASCII.GetBytes("a" + KeyOf(number)), Encoding.ASCII.GetBytes("b" + KeyOf(number))])
    {
        public string? Result { get; private set; }

        public bool HasComputed { get; private set; }

        public override bool IsReadOnly => isReadOnly;

        public override IReadOnlyList<ChangeResult>? Compute(IReadOnlyList<RegisterView> states)
        {
            function.Computes();
            HasComputed = true;
            return isReadOnly ? null : [default, new() { Writes = true, Payload = "x"u8.ToArray() }];
        }

        public override void Done() => Result = "Done";

        public override void Fail(RegisterFailure failure) => Result = failure.ToString();
    }

    private sealed class SlowFunction : IChangeFunction
    {
        private readonly TextFunction _text = new();

        public Action Computes { get; set; } = static () => { };

        public ChangeResult Apply(in RegisterView current, ReadOnlySpan<byte> change)
        {
            Computes();
            return _text.Apply(current, change);
        }

        public bool ReadsTimeToLive(ReadOnlySpan<byte> change) => false;
    }
}
