using Synod.Api.Zeo.Databases;
using Synod.Contracts;
using Synod.Engine.Requests;

namespace Synod.Api.Zeo.Connections;

/// <summary>
/// Submits the commands of one client as the window admits them. They keep their order, so that an abort does not
/// pass a waiting vote. Only the first one waits at the window, so clients take turns.
/// </summary>
internal sealed class CommandQueue(CommandWindow window, Action<CommandRequest> submit, CancellationToken closed)
{
    /// <summary>Ends when the last command is submitted. Each command waits for the one before it.</summary>
    private Task _last = Task.CompletedTask;
    private int _count;

    /// <summary>Stays small, because the connection stops reading while it has several commands.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>Adds a command. Any thread may call it.</summary>
    public void Add(byte[] command, Action<Outcome> applied, Action<Failure> fail) =>
        _ = SubmitAsync(command, applied, fail);

    /// <summary>Waits until all commands that were added so far are submitted.</summary>
    public Task WaitUntilEmptyAsync() => Volatile.Read(ref _last).WaitAsync(closed);

    private async Task SubmitAsync(byte[] command, Action<Outcome> applied, Action<Failure> fail)
    {
        var submitted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Interlocked.Increment(ref _count);
        try
        {
            await Interlocked.Exchange(ref _last, submitted.Task).ConfigureAwait(false);
            var room = await window.ReserveAsync(command.Length, closed).ConfigureAwait(false);
            submit(new ObjectCommand(
                command,
                outcome =>
                {
                    room.Dispose();
                    applied(outcome);
                },
                failure =>
                {
                    room.Dispose();
                    fail(failure);
                }));
        }
        catch (OperationCanceledException)
        {
            // The client is gone. Its transaction cannot commit, because a vote waits for all pieces.
        }
        finally
        {
            Interlocked.Decrement(ref _count);
            submitted.SetResult();
        }
    }
}
