using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.KeyValue.Reads;

namespace Synod.Api.Etcd.Watching;

/// <summary>Encodes <c>WatchResponse</c> messages.</summary>
internal static class WatchAnswers
{
    /// <summary>The watch id in responses that concern the whole stream or no watcher.</summary>
    public const long NoWatcher = -1;

    private const int WatchIdField = 2;
    private const int FragmentField = 7;
    private const int EventField = 11;
    private const int EventTypeField = 1;
    private const int EventKeyField = 2;
    private const int EventPreviousField = 3;
    private const long DeleteType = 1;

    /// <summary>
    /// Starts a frame of events. The other fields follow the events, because protobuf permits any order.
    /// </summary>
    public static PooledBuffer BeginEvents(PooledBuffer frame)
    {
        AnswerWriter.BeginFrame(frame);
        return frame;
    }

    public static void EndEvents(
        PooledBuffer frame, in HeaderFields headerFields, long revision, long watchId, bool moreFollow)
    {
        AnswerWriter.Header(frame, headerFields, revision);
        ProtobufWriter.Field(frame, WatchIdField, watchId);
        ProtobufWriter.Field(frame, FragmentField, moreFollow ? 1 : 0);
        AnswerWriter.EndFrame(frame, 0);
    }

    /// <summary>The length of an event with its tag and length prefix.</summary>
    public static int SizeOfEvent(in EventView e, bool withPrevious)
    {
        KeyValueView previous = default;
        var hasPrevious = withPrevious && e.TryGetPrevious(out previous);
        return ProtobufWriter.SizeOfMessage(EventField, LengthOf(e, hasPrevious, previous));
    }

    public static void Event(ref ProtobufWindow into, in EventView e, bool withPrevious)
    {
        KeyValueView previous = default;
        var hasPrevious = withPrevious && e.TryGetPrevious(out previous);
        into.Header(EventField, LengthOf(e, hasPrevious, previous));
        into.Field(EventTypeField, e.IsDelete ? DeleteType : 0);
        KeyValueCodec.Write(ref into, EventKeyField, e.KeyValue);
        if (hasPrevious)
        {
            KeyValueCodec.Write(ref into, EventPreviousField, previous);
        }
    }

    private static int LengthOf(in EventView e, bool hasPrevious, in KeyValueView previous) =>
        (hasPrevious ? ProtobufWriter.SizeOfMessage(EventPreviousField, KeyValueCodec.Length(previous)) : 0)
        + ProtobufWriter.SizeOfField(EventTypeField, e.IsDelete ? DeleteType : 0)
        + ProtobufWriter.SizeOfMessage(EventKeyField, KeyValueCodec.Length(e.KeyValue));
}
