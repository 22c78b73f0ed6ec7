using Synod.Registers;

namespace Synod.Blobs.Metadata;

/// <summary>
/// A compare-and-set of a member without a vote. If its outcome is lost with a voter, it is sent again with the same
/// expected version. A version never returns, so at most one of these attempts writes, however late another one comes.
/// </summary>
internal sealed class RelayedWrite(BlobNode node, string key, ReadOnlyMemory<byte> payload, bool ignoresMemoryLimit)
{
    /// <summary>Returns false if nothing was written, because the register no longer has this state.</summary>
    public async Task<bool> RunAsync(RegisterView current)
    {
        var version = CompareAndSet.VersionOf(current);
        if (version == 0 && key.StartsWith(RegisterKeys.Objects, StringComparison.Ordinal))
        {
            if (await OccupyAsync() is not { } occupied)
            {
                return false;
            }
            version = occupied.Version;
        }
        if (await TryWriteAsync(version, attempt: 1) is { } isWritten)
        {
            return isWritten;
        }
        try
        {
            if (await HasHappenedAsync(version))
            {
                return true;
            }
        }
        catch (BlobException e)
        {
            // The first attempt can have written, so the client must not hear "not done".
            throw new BlobException(BlobFailure.Unknown, $"The change may have happened. {e.Message}");
        }
        throw new BlobException(BlobFailure.Unknown, "A voter has not answered. The change may have happened.");
    }

    /// <summary>
    /// Gives a new key a version, by an upload that ends with the write. Otherwise a late attempt could create the
    /// object again after its deletion. A late announcement does no harm, because a pass cancels it.
    /// </summary>
    private async Task<RegisterView?> OccupyAsync()
    {
        var (blob, self) = (node.NewId(), node.Environment.Self);
        try
        {
            var outcome = await node.Registers.ChangeAsync(
                key, CompareAndSet.EncodeAnnouncement(blob, self), ignoresMemoryLimit);
            return CompareAndSet.CreatedBy(blob, self, outcome.Span);
        }
        catch (BlobException e) when (e.Failure == BlobFailure.Unknown)
        {
            return null; // The caller reads the register again.
        }
    }

    /// <summary>
    /// A refused repetition shows that no attempt can write any more. If the register then has the payload, either an
    /// attempt has written it, or an equal request has. See <see cref="BlobNode.MakeUnique"/>.
    /// </summary>
    private async Task<bool> HasHappenedAsync(ulong version)
    {
        // A register can become empty again, so a write that expects an empty one is not repeated.
        var isWritten = version == 0 ? false : default(bool?);
        for (var attempt = 2; isWritten is null && attempt <= MetadataRelay.WriteAttemptsMax; attempt++)
        {
            isWritten = await TryWriteAsync(version, attempt);
        }
        return isWritten is { } known && (known
            || (await node.Registers.ReadAsync(key)).Payload.GetValueOrDefault().Span.SequenceEqual(payload.Span));
    }

    /// <summary>Returns null if the outcome is unknown.</summary>
    private async Task<bool?> TryWriteAsync(ulong version, int attempt)
    {
        // A packet can be dropped, and all updates of the key on this node wait. So only the last attempt waits long.
        var isLast = version == 0 || attempt == MetadataRelay.WriteAttemptsMax;
        TimeSpan? patience = isLast ? null : node.Options.ResendAfter * attempt;
        try
        {
            return await node.Registers.WriteAsync(key, payload, version, ignoresMemoryLimit, patience);
        }
        catch (BlobException e) when (e.Failure == BlobFailure.Unknown)
        {
            return null; // The relay has chosen another voter.
        }
    }
}
