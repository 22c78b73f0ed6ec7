using Synod.Paxos;

namespace Synod.Blobs.Metadata;

/// <summary>
/// A blob that a node writes. It can be committed only with quorums of this configuration or later ones.
/// </summary>
internal readonly record struct RunningUpload(ulong Blob, NodeId Node, ulong ConfigurationMin);

/// <summary>
/// The content of an object's register, with the pure rules that change it. A blob stays in this one register from the
/// start of its upload until its deletion. Once it has left, it never returns.
/// </summary>
internal sealed record ObjectRecord
{
    /// <summary>The record of a key that does not exist.</summary>
    public static ObjectRecord Empty { get; } = new();

    /// <summary>The versions, newest first.</summary>
    public IReadOnlyList<ObjectVersion> Versions { get; init; } = [];

    /// <summary>The open multipart uploads.</summary>
    public IReadOnlyList<Multipart> Multiparts { get; init; } = [];

    /// <summary>The version that a get returns, or null.</summary>
    public ObjectVersion? Current => Versions is [{ IsDeleteMarker: false } newest, ..] ? newest : null;

    internal IReadOnlyList<RunningUpload> Running { get; init; } = [];

    /// <summary>Adds the newest version. It replaces a version with the same id.</summary>
    public ObjectRecord With(ObjectVersion version) =>
        this with { Versions = [version, .. WithoutVersion(version.Id).Versions] };

    /// <summary>Adds or replaces a multipart upload.</summary>
    public ObjectRecord With(Multipart upload) =>
        this with { Multiparts = [.. WithoutMultipart(upload.Id).Multiparts, upload] };

    /// <summary>Removes a version if it exists.</summary>
    public ObjectRecord WithoutVersion(string id) => this with { Versions = [.. Versions.Where(v => v.Id != id)] };

    /// <summary>Removes a multipart upload if it exists.</summary>
    public ObjectRecord WithoutMultipart(string id) =>
        this with { Multiparts = [.. Multiparts.Where(upload => upload.Id != id)] };

    internal bool IsRunning(ulong blob) => Running.Any(upload => upload.Blob == blob);

    internal bool IsCommitted(ulong blob) => Versions.Any(version => version.Extents.Any(e => e.Blob == blob))
        || Multiparts.Any(upload => upload.Parts.Any(part => part.Extent.Blob == blob));

    /// <summary>
    /// Adds an upload. It also cancels the node's failed ones, so that retries cannot fill the register.
    /// </summary>
    internal ObjectRecord Begin(ulong blob, NodeId self, Func<ulong, bool> runsHere) =>
        this with { Running = [.. Running.Where(u => u.Node != self || runsHere(u.Blob)), new(blob, self, 0)] };

    /// <summary>
    /// Ends the blobs of an upload with a change. Nothing changes if its chunks are on quorums of outdated members.
    /// </summary>
    internal ObjectRecord Commit(
        IReadOnlyList<ulong> blobs, ulong configuration, Func<ObjectRecord, ObjectRecord> change)
    {
        if (!blobs.All(IsRunning))
        {
            // Its chunks may be collected already.
            throw new BlobException(
                BlobFailure.Unavailable, "The bucket of the upload was removed, or its node was removed or cut off.");
        }
        return Running.Any(upload => upload.ConfigurationMin > configuration && blobs.Contains(upload.Blob))
            ? this
            : change(this with { Running = [.. Running.Where(upload => !blobs.Contains(upload.Blob))] });
    }

    internal ObjectRecord WithoutUpload(ulong blob) =>
        IsRunning(blob) ? this with { Running = [.. Running.Where(upload => upload.Blob != blob)] } : this;

    /// <summary>
    /// Cancels the uploads that have ended, or whose node no longer votes. The others must use these voters from now
    /// on, because repair copies only committed blobs.
    /// </summary>
    internal ObjectRecord Review(
        Func<RunningUpload, bool> mayRun, Configuration voters, bool needsVote = true) => this with
        {
            Running =
        [
            .. Running.Where(u => mayRun(u) && (!needsVote || voters.IsVoter(u.Node)))
                .Select(u => u with { ConfigurationMin = Math.Max(u.ConfigurationMin, voters.Number) }),
        ],
        };
}
