using Synod.Client;

namespace Synod.Orleans.Tests;

/// <summary>Real keys behind a network that loses answers and delays requests.</summary>
internal sealed class FaultyKeys(IKeys real) : IKeys
{
    private readonly List<Func<Task>> _sent = [];

    /// <summary>What happens to the next conditional writes, which get no answer. Null lets one pass.</summary>
    public Queue<Func<Func<Task>, Task>?> Faults { get; } = [];

    /// <summary>The same for the next transactions, which remove keys.</summary>
    public Queue<Func<Func<Task>, Task>?> RemovalFaults { get; } = [];

    /// <summary>Runs before a conditional write, with its expected revision.</summary>
    public Func<long, Task> BeforeWrite { get; set; } = static _ => Task.CompletedTask;

    public int FailingLists { get; set; }

    public static Task LoseAnswer(Func<Task> send) => send();

    public static Task Delay(Func<Task> _) => Task.CompletedTask;

    /// <summary>Delivers a late copy of every conditional write so far.</summary>
    public async Task DeliverCopiesAsync()
    {
        foreach (var send in _sent)
        {
            await send();
        }
    }

    public async Task<ChangeResult> CompareAndSetAsync(
        string key, long expectedRevision, StoredValue value, CancellationToken cancellationToken)
    {
        await BeforeWrite(expectedRevision);
        return await SendAsync(() => real.CompareAndSetAsync(key, expectedRevision, value, cancellationToken), Faults);
    }

    public Task<KeySnapshot> ListAsync(KeyRange range, CancellationToken cancellationToken) => FailingLists-- > 0
        ? throw new SynodException("required revision has been compacted")
        : real.ListAsync(range, cancellationToken);

    public Task<KeyEntry?> GetAsync(string key, CancellationToken cancellationToken) =>
        real.GetAsync(key, cancellationToken);

    public Task<ChangeResult> CommitAsync(KeyTransaction transaction, CancellationToken cancellationToken) =>
        SendAsync(() => real.CommitAsync(transaction, cancellationToken), RemovalFaults);

    public Task<Done> DeleteAsync(KeyRange range, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public Task<Done> PutAsync(string key, StoredValue value, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public Task<Done> PutAsync(
        string key, StoredValue value, ILease lease, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public IAsyncEnumerable<KeyChange> WatchAsync(
        KeyRange range, long fromRevision, CancellationToken cancellationToken) => throw new NotSupportedException();

    private async Task<ChangeResult> SendAsync(Func<Task<ChangeResult>> send, Queue<Func<Func<Task>, Task>?> faults)
    {
        _sent.Add(send);
        if (!faults.TryDequeue(out var fault) || fault is null)
        {
            return await send();
        }
        await fault(send);
        throw new SynodException("no answer") { IsOutcomeUnknown = true };
    }
}
