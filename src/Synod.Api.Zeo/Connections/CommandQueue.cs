using System.Threading.RateLimiting;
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
    private readonly Lock _lock = new();

    /// <summary>Stays short, because the connection stops reading while it has several commands.</summary>
    private readonly Queue<Entry> _waiting = new();

    private TaskCompletionSource? _emptied;

    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _waiting.Count;
            }
        }
    }

    /// <summary>Adds a command. Any thread may call it.</summary>
    public void Add(byte[] command, Action<Outcome> applied, Action<Failure> fail)
    {
        var entry = new Entry(command, applied, fail);
        lock (_lock)
        {
            _waiting.Enqueue(entry);
            if (_waiting.Count > 1)
            {
                return;
            }
        }
        _ = SubmitAllAsync(entry);
    }

    public Task WaitUntilEmptyAsync()
    {
        lock (_lock)
        {
            return _waiting.Count == 0 ? Task.CompletedTask
                : (_emptied ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task.WaitAsync(closed);
        }
    }

    private async Task SubmitAllAsync(Entry? entry)
    {
        for (; entry is not null; entry = Next())
        {
            try
            {
                Submit(entry, await window.ReserveAsync(entry.Command.Length, closed).ConfigureAwait(false));
            }
            catch (OperationCanceledException)
            {
                // The client is gone. Its transaction cannot commit, because a vote waits for all pieces.
            }
        }
    }

    private void Submit(Entry entry, RateLimitLease room) => submit(new ObjectCommand(
        entry.Command,
        outcome =>
        {
            room.Dispose();
            entry.Applied(outcome);
        },
        failure =>
        {
            room.Dispose();
            entry.Fail(failure);
        }));

    /// <summary>Removes the first entry. Returns the next one, or null.</summary>
    private Entry? Next()
    {
        lock (_lock)
        {
            _waiting.Dequeue();
            if (!_waiting.TryPeek(out var next))
            {
                _emptied?.SetResult();
                _emptied = null;
            }
            return next;
        }
    }

    private sealed record Entry(byte[] Command, Action<Outcome> Applied, Action<Failure> Fail);
}
