namespace Synod.Blobs.Metadata;

/// <summary>Tells the host which data format the registers of the object store need.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class StoredFormat
{
    /// <summary>Whether a payload has settings, grants or access keys, which the release 0.1.0 cannot read.</summary>
    public static bool NeedsFormat5(ReadOnlySpan<byte> payload) => payload is [RecordCodec.SettingsFormat, ..];
}
