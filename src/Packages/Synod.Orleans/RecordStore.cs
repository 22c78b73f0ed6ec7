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
        var value = StoredRecord.NewValue(content.Span);
        if (!string.IsNullOrEmpty(etag))
        {
            return StoredRecord.RevisionOf(etag) is { } revision
                ? await StoreAsync(key, revision, value, cancellation).ConfigureAwait(false)
                : null;
        }
        // The late end of a deletion can remove the placeholder. That is no conflict, because there is still no record.
        for (var attempt = 1; attempt <= AttemptsMax; attempt++)
        {
            if (await ReserveAsync(key, cancellation).ConfigureAwait(false) is not { } reserved)
            {
                return null;
            }
            if (await StoreAsync(key, reserved, value, cancellation).ConfigureAwait(false) is { } created)
            {
                return created;
            }
        }
        return null;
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
        if (expected is not { } revision)
        {
            return false;
        }
        try
        {
            return await DeleteRevisionAsync(key, revision, cancellation).ConfigureAwait(false);
        }
        catch (SynodException e)
        {
            throw FailureOf(e, $"the deletion of {key}");
        }
    }

    private static OrleansException FailureOf(SynodException failure, string change) => new(failure.IsOutcomeUnknown
        ? $"It is unknown whether Synod has stored {change}, so read it again: {failure.Message}"
        : $"Synod has not stored {change}: {failure.Message}");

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

    private async Task<bool> DeleteRevisionAsync(string key, long revision, CancellationToken cancellation)
    {
        long? replaced;
        try
        {
            // A missing key would not show which of two callers has deleted it. A placeholder does.
            replaced = await ReplaceAsync(key, revision, StoredRecord.NewPlaceholder(), cancellation)
                .ConfigureAwait(false);
        }
        catch (SynodException e) when (!e.IsOutcomeUnknown)
        {
            // A full store refuses even a placeholder. Without this, grains could never free its space.
            return await RemoveAsync(key, revision, cancellation).ConfigureAwait(false) is Done;
        }
        if (replaced is not { } placeholder)
        {
            return false;
        }
        try
        {
            // A cancellation must not hide the success.
            await RemoveAsync(key, placeholder, CancellationToken.None).ConfigureAwait(false);
        }
        catch (SynodException)
        {
            // The record is deleted. The placeholder only takes space, until the next write of the key uses it.
        }
        return true;
    }

    private Task<ChangeResult> RemoveAsync(string key, long revision, CancellationToken cancellation) =>
        keys.CommitAsync(new KeyTransaction().IfRevision(key, revision).Delete(key), cancellation);

    /// <summary>Returns the new ETag; null if the key does not have this revision.</summary>
    private async Task<string?> StoreAsync(string key, long revision, byte[] value, CancellationToken cancellation)
    {
        try
        {
            return await ReplaceAsync(key, revision, value, cancellation).ConfigureAwait(false) is { } written
                ? StoredRecord.ETagOf(written)
                : null;
        }
        catch (SynodException e)
        {
            throw FailureOf(e, $"the {value.Length} bytes of {key}");
        }
    }

    /// <summary>Repeats a conditional write while its outcome is unknown.</summary>
    /// <returns>The new revision; null after a conflict.</returns>
    /// <exception cref="SynodException">The first attempt has failed, and no later one shows its success.</exception>
    private async Task<long?> ReplaceAsync(string key, long revision, StoredValue value, CancellationToken cancellation)
    {
        try
        {
            var result = await keys.CompareAndSetAsync(key, revision, value, cancellation).ConfigureAwait(false);
            return (result as Done)?.Revision;
        }
        catch (SynodException e) when (e.IsOutcomeUnknown)
        {
            for (var attempt = 2; attempt <= AttemptsMax; attempt++)
            {
                if (await TryAgainAsync(key, revision, value, cancellation).ConfigureAwait(false) is { } written)
                {
                    return written;
                }
            }
            throw;
        }
    }

    /// <summary>Null if the outcome stays unknown. Another writer may have replaced an earlier attempt.</summary>
    private async Task<long?> TryAgainAsync(
        string key, long revision, StoredValue value, CancellationToken cancellation)
    {
        try
        {
            return await keys.CompareAndSetAsync(key, revision, value, cancellation).ConfigureAwait(false) switch
            {
                Done done => done.Revision,
                // The value has the id of this write.
                NotDone { Current: [var current] } when current.Value == value => current.Revision,
                _ => null,
            };
        }
        catch (SynodException)
        {
            return null; // Even a refusal says nothing about the earlier attempt.
        }
    }
}
