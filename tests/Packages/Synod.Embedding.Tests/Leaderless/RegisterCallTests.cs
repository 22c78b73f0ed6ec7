using Synod.Node.Stores.Registers.Calls;
using Synod.Registers.Requests;
using Synod.Registers.Values;

namespace Synod.Embedding.Tests.Leaderless;

/// <summary>Updates and locks in an exact order of events.</summary>
[Trait("Category", "Slow")]
public sealed class RegisterCallTests
{
    private readonly SteppedHost _host = new();
    private readonly ValueCalls _calls;
    private readonly RegisterUpdates _updates;

    public RegisterCallTests()
    {
        _calls = new ValueCalls(_host);
        _updates = new RegisterUpdates(_calls);
    }

    [Fact]
    public void A_function_that_reuses_its_buffer_makes_no_other_update_lose_a_write() => _host.Run(async () =>
    {
        var buffer = new byte[1];
        var first = UpdateAsync(value =>
        {
            AddOne(value).CopyTo(buffer);
            return buffer;
        });
        Task? rival = null;
        var second = UpdateAsync(value =>
        {
            rival ??= PutAsync("a"u8);
            return AddOne(value);
        });

        await PutAsync("x"u8); // Both puts come between the read and the write of the updates.

        Assert.Equal("b"u8.ToArray(), (await first).Value.ToArray());
        Assert.Equal("c"u8.ToArray(), (await second).Value.ToArray());
    });

    [Fact]
    public void Slow_updates_of_one_key_do_not_use_up_their_time_with_repetitions() => _host.Run(async () =>
    {
        var answers = await Task.WhenAll(Enumerable.Range(0, 60).Select(_ => UpdateAsync(SlowlyAddOne)));

        Assert.Equal(60, answers.Count(answer => answer.Status == ValueStatus.Done));
        Assert.Equal(Enumerable.Range(1, 60), answers.Select(answer => (int)answer.Value.Span[0]).Order());
    });

    [Fact]
    public void A_write_without_an_answer_stops_no_later_update_of_its_key() => _host.Run(async () =>
    {
        var unanswered = UpdateAsync(AddOne);
        _host.Latency = TimeSpan.FromHours(1);
        await _host.DelayAsync(10);
        _host.Latency = TimeSpan.FromMilliseconds(1);

        Assert.Equal(ValueStatus.Done, (await UpdateAsync(AddOne)).Status);

        Assert.False(unanswered.IsCompleted);
        Assert.Equal(RegisterFailure.Unknown, (await unanswered).Failure);
    });

    [Fact]
    public void A_slow_cluster_keeps_up_with_a_stream_of_updates() => _host.Run(async () =>
    {
        _host.Latency = TimeSpan.FromMilliseconds(400);
        List<Task<ValueAnswer>> updates = [];
        while (updates.Count < 200)
        {
            updates.Add(UpdateAsync(AddOne));
            await _host.DelayAsync(100);
        }

        Assert.All(await Task.WhenAll(updates), answer => Assert.Equal(ValueStatus.Done, answer.Status));
    });

    [Fact]
    public void An_update_inherits_the_place_of_one_that_has_given_up() => _host.Run(async () =>
    {
        using var impatient = new CancellationTokenSource(TimeSpan.FromMilliseconds(2), _host);
        var first = _updates.UpdateAsync("key", AddOne, null, impatient.Token);
        await PutAsync("a"u8);
        await _host.DelayAsync(5);
        Assert.True(first.IsCanceled);
        Assert.Equal(2, _host.Changes);

        await UpdateAsync(AddOne);

        Assert.Equal(3, _host.Changes);
    });

    [Theory]
    [InlineData(20)]
    [InlineData(1000)]
    [InlineData(20_000)]
    public void A_holder_that_takes_its_lock_again_at_once_starves_no_waiter(int holdsMs) => _host.Run(async () =>
    {
        var holder = await LockAsync();
        var waiter = LockAsync();
        await _host.DelayAsync(holdsMs);

        for (var turn = 0; turn < 3 && !waiter.IsCompleted; turn++)
        {
            await holder.ReleaseAsync();
            holder = await await Task.WhenAny(LockAsync(), waiter);
            await _host.DelayAsync(holdsMs);
        }

        Assert.True(waiter.IsCompleted);
    });

    [Fact]
    public void A_waiter_behind_a_lasting_holder_stops_writing() => _host.Run(async () =>
    {
        await LockAsync();
        var waiter = LockAsync();
        await _host.DelayAsync(1000);
        var before = _host.Changes;

        await _host.DelayAsync(10_000);

        Assert.Equal(before, _host.Changes);
        Assert.False(waiter.IsCompleted);
    });

    [Fact]
    public void A_request_for_a_lock_stays_unknown_when_its_repetitions_are_not_done() => _host.Run(async () =>
    {
        var requests = 0;
        _host.Failure = () => ++requests == 1 ? RegisterFailure.Unknown : RegisterFailure.NoQuorum;

        var (_, answer) = await NewLocks().TakeAsync("key", waits: false, default);

        Assert.Equal(RegisterFailure.Unknown, answer.Failure);
    });

    [Theory]
    [InlineData(1, null)]
    [InlineData(4000, (int)RegisterFailure.TooManyRequests)]
    public void A_busy_key_is_tried_again_only_after_an_early_refusal(int refusalMs, int? failure) =>
        _host.Run(async () =>
        {
            var requests = 0;
            _host.Latency = TimeSpan.FromMilliseconds(refusalMs);
            _host.Failure = () => ++requests == 1 ? RegisterFailure.TooManyRequests : null;

            Assert.Equal((RegisterFailure?)failure, (await PutAsync("a"u8)).Failure);
        });

    private static ReadOnlyMemory<byte> AddOne(ReadOnlyMemory<byte>? value) =>
        new[] { (byte)((value?.Span[0] ?? 0) + 1) };

    private ReadOnlyMemory<byte> SlowlyAddOne(ReadOnlyMemory<byte>? value)
    {
        _host.Compute(milliseconds: 20);
        return AddOne(value);
    }

    private Task<ValueAnswer> UpdateAsync(UpdateFunction function) =>
        _updates.UpdateAsync("key", function, null, default);

    private Task<ValueAnswer> PutAsync(ReadOnlySpan<byte> value) =>
        _calls.ChangeAsync("key"u8.ToArray(), new(ValueOperation.Put), value.ToArray(), default);

    private RegisterLocks NewLocks() => new(_calls, TimeSpan.FromHours(1));

    private async Task<RegisterLock> LockAsync() => (await NewLocks().TakeAsync("key", waits: true, default)).Held!;
}
