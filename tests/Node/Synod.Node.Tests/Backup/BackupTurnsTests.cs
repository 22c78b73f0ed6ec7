using Synod.Hosting.Upkeep;

namespace Synod.Node.Tests.Backup;

public sealed class BackupTurnsTests
{
    private readonly BackupTurns _turns = new();

    [Fact]
    public async Task A_requested_backup_ends_the_scheduled_one_before_it_begins()
    {
        var writing = Task.CompletedTask;
        var scheduled = _turns.RunScheduledAsync(turn => writing = Task.Delay(Timeout.Infinite, turn), default);

        Assert.True(await _turns.RunRequestedAsync(() => Task.FromResult(writing.IsCanceled), default));

        await Assert.ThrowsAsync<BackupGaveWayException>(() => scheduled);
    }

    [Fact]
    public async Task A_scheduled_backup_begins_only_after_the_requested_one_even_if_that_fails()
    {
        var writing = new TaskCompletionSource<bool>();
        var requested = _turns.RunRequestedAsync(() => writing.Task, default);
        await Assert.ThrowsAsync<BackupGaveWayException>(ScheduleAsync);

        writing.SetException(new IOException("the client is gone"));
        await Assert.ThrowsAsync<IOException>(() => requested);

        await ScheduleAsync();

        Task ScheduleAsync() => _turns.RunScheduledAsync(static _ => Task.CompletedTask, default);
    }
}
