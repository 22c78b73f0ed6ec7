using Orleans.Runtime;
using Synod.Client;

namespace Synod.Orleans;

/// <summary>Records with ETags, whose changes can be repeated after an unknown outcome.</summary>
/// <remarks>
/// Content is written only over a known revision of an existing key. A revision never returns, so a delayed copy of a
/// request changes nothing. See docs/decisions/0113. Failures are <see cref="OrleansException"/>s without an inner
/// exception, because Orleans must serialize them for the caller of a grain.
/// </remarks>
internal sealed class RecordStore(IKeys keys)
{
    // With the default timeouts, these attempts end before the call of a grain does.
    private const int AttemptsMax = 3;

    public async Task<StoredRecord?> ReadAsync(string key, CancellationToken cancellation) =>
        StoredRecord.Of(await GetAsync(key, cancellation).ConfigureAwait(false));

    /// <summary>Begins again if the revision of the first page is compacted before the last page is read.</summary>
    public Task<KeySnapshot> ListAsync(KeyRange range, CancellationToken cancellation) =>
        RepeatAsync(() => keys.ListAsync(range, cancellation));

    /// <summary>Replaces the record with this ETag, or creates one if there is no ETag.</summary>
    /// <returns>The new ETag; null after a conflict, which has changed nothing.</returns>
    public async Task<string?> WriteAsync(
        string key, string? etag, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        var expected = string.IsNullOrEmpty(etag)
            ? await ReserveAsync(key, cancellation).ConfigureAwait(false)
            : StoredRecord.RevisionOf(etag);
        var value = StoredRecord.NewValue(content.Span);
        var written = await ReplaceAsync(key, expected, value, cancellation).ConfigureAwait(false);
        return written is { } revision ? StoredRecord.ETagOf(revision) : null;
    }

    /// <summary>Deletes the record with this ETag. Without an ETag, there must be no record.</summary>
    /// <returns>False after a conflict, which has changed nothing.</returns>
    public async Task<bool> DeleteAsync(string key, string? etag, CancellationToken cancellation)
    {
        long? expected;
        if (!string.IsNullOrEmpty(etag))
        {
            expected = StoredRecord.RevisionOf(etag);
        }
        else if (await GetAsync(key, cancellation).ConfigureAwait(false) is { } entry)
        {
            expected = RevisionOfPlaceholder(entry); // A failed creation may still be on its way to it.
        }
        else
        {
            return true;
        }
        // A missing key would not show which of two callers has deleted it. A placeholder does.
        var placeholder = StoredRecord.NewPlaceholder();
        if (await ReplaceAsync(key, expected, placeholder, cancellation).ConfigureAwait(false) is not { } revision)
        {
            return false;
        }
        // This only frees space, so every outcome is acceptable, and a cancellation must not hide the success.
        var removal = new KeyTransaction().IfRevision(key, revision).Delete(key);
        await keys.CommitAsync(removal, CancellationToken.None).ConfigureAwait(false);
        return true;
    }

    private static long? RevisionOfPlaceholder(KeyEntry entry) =>
        StoredRecord.Of(entry) is null ? entry.Revision : null;

    private static async Task<T> RepeatAsync<T>(Func<Task<T>> request)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await request().ConfigureAwait(false);
            }
            catch (SynodException e)
            {
                if (attempt == AttemptsMax)
                {
                    throw new OrleansException($"The request to Synod failed, and has changed nothing: {e.Message}");
                }
            }
        }
    }

    private Task<KeyEntry?> GetAsync(string key, CancellationToken cancellation) =>
        RepeatAsync(() => keys.GetAsync(key, cancellation));

    /// <summary>Creates or finds a placeholder, and returns its revision; null if the key has a record.</summary>
    private Task<long?> ReserveAsync(string key, CancellationToken cancellation) => RepeatAsync(async () =>
    {
        var placeholder = StoredRecord.NewPlaceholder();
        var result = await keys.CompareAndSetAsync(key, 0, placeholder, cancellation).ConfigureAwait(false);
        return result is NotDone { Current: [var current] }
            ? RevisionOfPlaceholder(current)
            : result.EnsureDone().Revision;
    });

    /// <summary>Returns the new revision; null if the key does not have the expected one, or none is given.</summary>
    private async Task<long?> ReplaceAsync(
        string key, long? expected, StoredValue value, CancellationToken cancellation)
    {
        if (expected is not { } revision)
        {
            return null;
        }
        string? doubt = null;
        for (var attempt = 1; attempt <= AttemptsMax; attempt++)
        {
            switch (await keys.CompareAndSetAsync(key, revision, value, cancellation).ConfigureAwait(false))
            {
                case Done done:
                    return done.Revision;
                case NotDone { Current: [var current] } when current.Value == value:
                    return current.Revision; // The value has the id of this write, so an earlier attempt stored it.
                case NotDone { IsConflict: true } when doubt is null:
                    return null;
                case NotDone refused when doubt is null:
                    throw new OrleansException(
                        $"Synod has not stored the {value.Bytes.Length} bytes of {key}: {refused.Reason}");
                case OutcomeUnknown unknown:
                    doubt = unknown.Reason;
                    break;
                default:
                    break; // The doubt remains, because another writer may have replaced an earlier attempt.
            }
        }
        throw new OrleansException($"The outcome of a change of {key} is unknown, so read it again: {doubt}");
    }
}
