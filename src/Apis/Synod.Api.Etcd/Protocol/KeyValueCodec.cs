using Synod.KeyValue.Reads;

namespace Synod.Api.Etcd.Protocol;

/// <summary>
/// Encodes keys of the store as <c>mvccpb.KeyValue</c> directly, without an intermediate object.
/// </summary>
internal static class KeyValueCodec
{
    private const int KeyField = 1;
    private const int CreateRevisionField = 2;
    private const int ModRevisionField = 3;
    private const int VersionField = 4;
    private const int ValueField = 5;
    private const int LeaseField = 6;

    /// <summary>The length of the message without tag and length prefix.</summary>
    public static int Length(in KeyValueView view) =>
        ProtobufWriter.SizeOfField(KeyField, view.Key)
        + ProtobufWriter.SizeOfField(CreateRevisionField, view.CreateRevision)
        + ProtobufWriter.SizeOfField(ModRevisionField, view.ModRevision)
        + ProtobufWriter.SizeOfField(VersionField, view.Version)
        + (view.ValueLength == 0 ? 0 : ProtobufWriter.SizeOfMessage(ValueField, view.ValueLength))
        + ProtobufWriter.SizeOfField(LeaseField, view.Lease);

    public static void Write(ref ProtobufWindow into, int field, in KeyValueView view)
    {
        into.Header(field, Length(view));
        into.Field(KeyField, view.Key);
        into.Field(CreateRevisionField, view.CreateRevision);
        into.Field(ModRevisionField, view.ModRevision);
        into.Field(VersionField, view.Version);
        into.Value(ValueField, view);
        into.Field(LeaseField, view.Lease);
    }
}
