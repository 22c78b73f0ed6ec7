using Grpc.Core;
using Synod.Client;

namespace Synod.Embedding.Tests;

/// <summary>Leases whose requests fail or come late.</summary>
public sealed class LeaseFaultTests : FaultyClientTests
{
    [Fact]
    public async Task Disposing_a_client_ends_the_leases_of_the_application()
    {
        var client = Connect(call => call.PassAsync());
        await using var lease = await client.Leases.GrantAsync(TimeSpan.FromHours(1));
        await client.DisposeAsync();
        Assert.True(lease.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task Callers_that_wait_for_the_shared_lease_fail_together()
    {
        var (allWait, grants) = (new TaskCompletionSource(), 0);
        var client = Connect(async call =>
        {
            Interlocked.Increment(ref grants);
            await allWait.Task;
            return await call.FailAsync(StatusCode.PermissionDenied, "refused");
        });
        var callers = Enumerable.Range(0, 10).Select(i => client.Locks.AcquireAsync($"job{i}")).ToList();
        allWait.SetResult();
        await Assert.ThrowsAsync<SynodException>(() => Task.WhenAll(callers));
        Assert.Equal(1, grants);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_deletion_that_hangs_does_not_delay_renewals()
    {
        var (isBroken, deletions, renewals) = (false, 0, 0);
        var client = Connect(
            call =>
            {
                Interlocked.Add(ref renewals, call.Method == "LeaseKeepAlive" && deletions > 1 ? 1 : 0);
                return !isBroken || call.Method != "Txn" ? call.PassAsync()
                    : Interlocked.Increment(ref deletions) == 1 ? call.FailAsync(StatusCode.Internal, "failed")
                    : call.HangAsync();
            },
            secondsToLive: 9);
        var (kept, released) = (await client.Locks.AcquireAsync("kept"), await client.Locks.AcquireAsync("released"));
        isBroken = true;
        await released.DisposeAsync();
        await Waiting.UntilAsync(() => Task.FromResult(renewals > 0 || kept.Lost.IsCancellationRequested));
        Assert.False(kept.Lost.IsCancellationRequested);
    }

    [Fact]
    public async Task A_participant_whose_answer_was_lost_passes_the_barrier_after_the_others_have_left()
    {
        var other = Healthy.Barriers.ArriveAsync("start", 2, Waiting.Deadline);
        await KeysAsync("start/", 1);
        var writes = 0;
        var client = Connect(async call =>
        {
            var answer = await call.PassAsync();
            if (call.Method is "Put" or "Txn" && Interlocked.Increment(ref writes) == 1)
            {
                await other;
                await KeysAsync("start/", 1);
                throw new HttpRequestException(HttpRequestError.ResponseEnded);
            }
            return answer;
        });
        await client.Barriers.ArriveAsync("start", 2, Waiting.Deadline);
    }

    [Fact]
    public async Task A_participant_that_lost_its_key_arrives_again()
    {
        var first = Healthy.Barriers.ArriveAsync("start", 2, Waiting.Deadline);
        await KeysAsync("start/", 1);
        (await Healthy.Keys.DeleteAsync(KeyRange.Prefix("start/").WithLocks())).EnsureDone();
        await Task.WhenAll(first, Healthy.Barriers.ArriveAsync("start", 2, Waiting.Deadline));
    }
}
