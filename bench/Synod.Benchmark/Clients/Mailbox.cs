namespace Synod.Benchmark.Clients;

/// <summary>Gives messages to their readers in order, whichever of the two comes first. It is for one thread.</summary>
internal sealed class Mailbox<T>
{
    private readonly Queue<TaskCompletionSource<T>> _readers = new();
    private readonly Queue<Task<T>> _unread = new();

    public Task<T> ReadAsync()
    {
        if (_unread.TryDequeue(out var message))
        {
            return message;
        }
        var reader = new TaskCompletionSource<T>();
        _readers.Enqueue(reader);
        return reader.Task;
    }

    public void Add(T message)
    {
        if (_readers.TryDequeue(out var reader))
        {
            reader.SetResult(message);
        }
        else
        {
            _unread.Enqueue(Task.FromResult(message));
        }
    }
}
