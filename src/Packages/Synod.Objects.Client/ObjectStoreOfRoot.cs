using Synod.Objects.Client.Channels;
using Synod.Objects.Client.Sessions;

namespace Synod.Objects.Client;

/// <summary>
/// A database of objects. It stores the object <typeparamref name="TRoot"/> and everything that it refers to. All
/// methods can be called from several threads. One store is enough for a process.
/// </summary>
/// <typeparam name="TRoot">The class of the object from which all others are reached.</typeparam>
public sealed class ObjectStore<TRoot> : IAsyncDisposable
    where TRoot : class, new()
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(200);

    private readonly IObjectChannel _channel;
    private readonly ObjectStoreOptions _options;

    internal ObjectStore(IObjectChannel channel, ObjectStoreOptions options) =>
        (_channel, _options) = (channel, options);

    /// <summary>
    /// Reads objects, with every transaction that was committed anywhere before this call. All of them are from the
    /// same moment. Changes are not stored.
    /// </summary>
    /// <typeparam name="TResult">What is returned.</typeparam>
    /// <param name="read">Gets the root. It must load everything that it returns.</param>
    /// <param name="cancellationToken">Ends the wait for servers.</param>
    /// <exception cref="ObjectStoreException">No server has answered in time.</exception>
    public Task<TResult> ReadAsync<TResult>(
        Func<TRoot, Task<TResult>> read, CancellationToken cancellationToken = default) =>
        ReadAsync(read, isNewest: true, cancellationToken);

    /// <inheritdoc cref="ReadAsync{TResult}(Func{TRoot, Task{TResult}}, CancellationToken)"/>
    public Task ReadAsync(Func<TRoot, Task> read, CancellationToken cancellationToken = default) =>
        ReadAsync(WithResult(read), cancellationToken);

    /// <summary>
    /// Reads objects of one moment, without first asking the cluster for the newest one. It has the transactions of
    /// this store, but can lack the latest ones of others. Changes are not stored.
    /// </summary>
    /// <inheritdoc cref="ReadAsync{TResult}(Func{TRoot, Task{TResult}}, CancellationToken)"/>
    public Task<TResult> ReadLocalAsync<TResult>(
        Func<TRoot, Task<TResult>> read, CancellationToken cancellationToken = default) =>
        ReadAsync(read, isNewest: false, cancellationToken);

    /// <inheritdoc cref="ReadLocalAsync{TResult}"/>
    public Task ReadLocalAsync(Func<TRoot, Task> read, CancellationToken cancellationToken = default) =>
        ReadLocalAsync(WithResult(read), cancellationToken);

    /// <summary>
    /// Runs a transaction on the newest state: stores everything that the function changes, or nothing. If another
    /// transaction has meanwhile changed what it has read, the function runs again. So it should do nothing else that
    /// matters. The result is as if all transactions had run one after the other.
    /// </summary>
    /// <typeparam name="TResult">What is returned.</typeparam>
    /// <param name="write">Gets the root. An exception ends the transaction, and nothing is stored.</param>
    /// <param name="cancellationToken">Ends the transaction, unless it is about to be committed.</param>
    /// <exception cref="ConflictException">
    /// The function ran <see cref="ObjectStoreOptions.AttemptsMax"/> times, always with conflicts.
    /// </exception>
    /// <exception cref="InvalidOperationException">
    /// The function has changed an object of an earlier transaction. Nothing was stored.
    /// </exception>
    /// <exception cref="OutcomeUnknownException">It is not known whether the transaction was committed.</exception>
    /// <exception cref="ObjectStoreException">No server has answered in time. Nothing was stored.</exception>
    public async Task<TResult> WriteAsync<TResult>(
        Func<TRoot, Task<TResult>> write, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(write);
        for (var attempt = 1; ; attempt++)
        {
            var snapshot = await _channel.GetSnapshotAsync(isNewest: true, cancellationToken).ConfigureAwait(false);
            using var session = new Session(_channel, snapshot, mayCommit: true);
            var root = await session.LoadRootAsync<TRoot>(cancellationToken).ConfigureAwait(false);
            var copies = new OldCopies(write);
            var result = await write(root).ConfigureAwait(false);
            try
            {
                await session.CommitAsync(copies, cancellationToken).ConfigureAwait(false);
                return result;
            }
            catch (ConflictException) when (attempt < _options.AttemptsMax)
            {
                await Task.Delay(PauseAfter(attempt), cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <inheritdoc cref="WriteAsync{TResult}"/>
    public Task WriteAsync(Func<TRoot, Task> write, CancellationToken cancellationToken = default) =>
        WriteAsync(WithResult(write), cancellationToken);

    /// <summary>
    /// Frees the space of old states, and of objects that the root no longer reaches. Call it regularly, for example
    /// once a day. Transactions go on meanwhile.
    /// </summary>
    /// <param name="keep">How long old states stay. A transaction must not take longer.</param>
    /// <param name="cancellationToken">Ends the wait. The servers continue.</param>
    /// <exception cref="ObjectStoreException">The servers could not do it.</exception>
    public Task PackAsync(TimeSpan keep, CancellationToken cancellationToken = default) =>
        _channel.PackAsync(DateTimeOffset.UtcNow - keep, cancellationToken);

    /// <summary>Closes the connections.</summary>
    public ValueTask DisposeAsync() => _channel.DisposeAsync();

    private async Task<TResult> ReadAsync<TResult>(
        Func<TRoot, Task<TResult>> read, bool isNewest, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(read);
        var snapshot = await _channel.GetSnapshotAsync(isNewest, cancellationToken).ConfigureAwait(false);
        using var session = new Session(_channel, snapshot, mayCommit: false);
        var root = await session.LoadRootAsync<TRoot>(cancellationToken).ConfigureAwait(false);
        return await read(root).ConfigureAwait(false);
    }

    /// <summary>The pauses get longer and are random, so that the same transactions do not meet again.</summary>
    private static TimeSpan PauseAfter(int attempt) =>
        Random.Shared.NextDouble() * TimeSpan.FromTicks(
            Math.Min(PauseMax.Ticks, FirstPause.Ticks << Math.Min(attempt, 16)));

    private static Func<TRoot, Task<bool>> WithResult(Func<TRoot, Task> work)
    {
        ArgumentNullException.ThrowIfNull(work);
        return async root =>
        {
            await work(root).ConfigureAwait(false);
            return true;
        };
    }
}
