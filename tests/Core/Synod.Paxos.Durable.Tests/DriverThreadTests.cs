using Synod.Paxos.Drivers;
using Synod.Storage.Durable;

namespace Synod.Paxos.Durable.Tests;

public sealed class DriverThreadTests
{
    private static readonly TimeSpan FailureTimeout = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly Host _host = new();
    private readonly TaskCompletionSource<Exception> _failure = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _release = new();

    [Fact]
    public async Task It_serves_requests_until_it_is_disposed()
    {
        var register = NewRegister(members: 1);
        using (Start(register))
        {
            Assert.Equal("Done: a", (await WithinPatience(ChangeAsync(register))).ToString());
        }
        Assert.Throws<InvalidOperationException>(() => register.Read(static _ => { }));
        Assert.False(_failure.Task.IsCompleted);
    }

    [Fact]
    public async Task Dispose_ends_the_open_requests()
    {
        var register = NewRegister(members: 3);
        var change = ChangeAsync(register);
        Start(register).Dispose();
        Assert.True(change.IsCompleted);
        Assert.Contains("Its thread has ended", (await change).Reason);
    }

    [Fact]
    public async Task A_callback_can_dispose_it_and_then_the_store_and_the_transport()
    {
        var register = NewRegister(members: 1);
        var started = new TaskCompletionSource<DriverThread>();
        var disposed = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        register.Read(_ =>
        {
            var open = ChangeAsync(register);
            started.Task.Result.Dispose();
            _host.OnWrite = _host.OnReceive = () => throw new ObjectDisposedException("host");
            disposed.SetResult(open.IsCompleted);
            // The code behind an await goes on here, for as long as it likes.
            _release.Task.Wait();
        });
        _ = ChangeAsync(register);
        var thread = new DriverThread(register, _ => _host.OnReceive?.Invoke(), _failure.SetResult);
        started.SetResult(thread);
        Assert.True(await WithinPatience(disposed.Task));
        await Task.Delay(FailureTimeout * 15, TestContext.Current.CancellationToken);
        _release.SetResult();
        await AssertEndsWithoutFailure(thread);
    }

    [Fact]
    public async Task A_callback_that_disposes_it_hides_no_failure()
    {
        var register = NewRegister(members: 3);
        var started = new TaskCompletionSource<DriverThread>();
        var thrown = new IOException("closed socket");
        _host.OnReceive = () => throw thrown;
        register.Read(_ => started.Task.Result.Dispose());
        started.SetResult(Start(register));
        Assert.Same(thrown, await WithinPatience(_failure.Task));
    }

    [Fact]
    public async Task A_callback_that_repeats_its_request_makes_no_failure_of_a_shutdown()
    {
        var register = NewRegister(members: 3);
        void Read() => register.Read(_ => Read());
        Read();
        await AssertEndsWithoutFailure(Start(register));
    }

    [Fact]
    public async Task A_second_thread_is_refused_and_the_first_goes_on()
    {
        var register = NewRegister(members: 1);
        using var thread = Start(register);
        Assert.Contains("has a thread", Assert.Throws<InvalidOperationException>(() => Start(register)).Message);
        Assert.Equal(OutcomeKind.Done, (await WithinPatience(ChangeAsync(register))).Kind);
    }

    [Fact]
    public async Task A_wait_that_throws_stops_the_driver()
    {
        var register = NewRegister(members: 3);
        var change = ChangeAsync(register);
        var thrown = new IOException("closed socket");
        using var thread = new DriverThread(register, _ => throw thrown, _failure.SetResult);
        Assert.Same(thrown, await WithinPatience(_failure.Task));
        Assert.Contains("closed socket", (await change).Reason);
    }

    [Fact]
    public async Task A_transport_that_blocks_is_an_exception()
    {
        _host.OnReceive = _release.Task.Wait;
        using var thread = Start(NewRegister(members: 3));
        Assert.IsType<TimeoutException>(await WithinPatience(_failure.Task));
        _release.SetResult();
    }

    [Fact]
    public async Task A_callback_that_waits_for_a_request_is_an_exception()
    {
        var register = NewRegister(members: 1);
        register.Read(_ => Task.WaitAny(ChangeAsync(register), _release.Task));
        using var thread = Start(register);
        Assert.IsType<TimeoutException>(await WithinPatience(_failure.Task));
        _release.SetResult();
    }

    [Fact]
    public async Task A_store_that_hangs_for_a_while_stops_nothing()
    {
        var register = NewRegister(members: 1);
        _host.OnWrite = _release.Task.Wait;
        var change = ChangeAsync(register);
        using var thread = Start(register);
        await Task.Delay(FailureTimeout * 15, TestContext.Current.CancellationToken);
        _release.SetResult();
        Assert.Equal(OutcomeKind.Done, (await WithinPatience(change)).Kind);
        Assert.False(_failure.Task.IsCompleted);
    }

    private static Task<T> WithinPatience<T>(Task<T> task) =>
        task.WaitAsync(Patience, TestContext.Current.CancellationToken);

    private static Task<Outcome> ChangeAsync(ReplicatedRegister register)
    {
        var outcome = new TaskCompletionSource<Outcome>(TaskCreationOptions.RunContinuationsAsynchronously);
        register.Change(static _ => Value.FromText("a"), outcome.SetResult);
        return outcome.Task;
    }

    /// <summary>The failure would arrive on another thread, just after the end.</summary>
    private async Task AssertEndsWithoutFailure(DriverThread thread)
    {
        thread.Dispose();
        await Task.Delay(FailureTimeout, TestContext.Current.CancellationToken);
        Assert.Null(_failure.Task.IsCompleted ? await _failure.Task : null);
    }

    private DriverThread Start(Driver driver) => new(driver, Thread.Sleep, _failure.SetResult);

    private ReplicatedRegister NewRegister(int members)
    {
        Driver.Format(_host, "test", new NodeId(1), Configuration.OfMajority(members));
        var options = new DriverOptions { FailureTimeout = FailureTimeout, RequestTimeout = Patience };
        return new ReplicatedRegister(_host, _host, options);
    }

    /// <summary>A store in memory, and a transport that loses every frame.</summary>
    private sealed class Host : IRecordStore, ITransport
    {
        private readonly List<byte[]> _records = [];

        public Action? OnWrite { get; set; }

        public Action? OnReceive { get; set; }

        public IReadOnlyList<byte[]> Load() => [.. _records];

        public void Append(IReadOnlyList<byte[]> records)
        {
            OnWrite?.Invoke();
            _records.AddRange(records);
        }

        public void Replace(IReadOnlyList<byte[]> records)
        {
            _records.Clear();
            Append(records);
        }

        public void Send(NodeId receiver, byte[] frame)
        {
        }

        public byte[]? Receive()
        {
            OnReceive?.Invoke();
            return null;
        }
    }
}
