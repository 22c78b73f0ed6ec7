using Google.Protobuf;
using Synod.Api.Etcd.Hosting;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Protocol;

/// <summary>The fields of a response header, except the revision.</summary>
/// <param name="ClusterId">The cluster's id.</param>
/// <param name="MemberId">The id of the answering member.</param>
/// <param name="Round">The round of the highest promised ballot, which clients see as the Raft term.</param>
internal readonly record struct HeaderFields(ulong ClusterId, ulong MemberId, ulong Round)
{
    public ResponseHeader Header(long revision) =>
        new() { ClusterId = ClusterId, MemberId = MemberId, RaftTerm = Round, Revision = revision };
}

/// <summary>Writes responses into a buffer, each with its gRPC frame prefix.</summary>
internal static class AnswerWriter
{
    /// <summary>The number of the header field, the same in every response.</summary>
    public const int HeaderField = 1;

    /// <summary>Reserves the frame prefix. <see cref="EndFrame"/> fills it in.</summary>
    /// <returns>The position of the frame.</returns>
    public static int BeginFrame(PooledBuffer into)
    {
        var start = into.Length;
        into.Append(GrpcFrame.PrefixBytes);
        return start;
    }

    public static void EndFrame(PooledBuffer into, int start) => GrpcFrame.WritePrefix(
        into.At(start, GrpcFrame.PrefixBytes), checked((int)(into.TotalLength - start - GrpcFrame.PrefixBytes)));

    /// <summary>Writes a complete frame with a generated message.</summary>
    public static void Frame(PooledBuffer into, IMessage message)
    {
        var start = BeginFrame(into);
        message.WriteTo(into);
        EndFrame(into, start);
    }

    public static int HeaderLength(in HeaderFields headerFields, long revision) =>
        ProtobufWriter.SizeOfField(1, (long)headerFields.ClusterId)
        + ProtobufWriter.SizeOfField(2, (long)headerFields.MemberId)
        + ProtobufWriter.SizeOfField(3, revision) + ProtobufWriter.SizeOfField(4, (long)headerFields.Round);

    public static void Header(PooledBuffer into, in HeaderFields headerFields, long revision)
    {
        ProtobufWriter.Header(into, HeaderField, HeaderLength(headerFields, revision));
        ProtobufWriter.Field(into, 1, (long)headerFields.ClusterId);
        ProtobufWriter.Field(into, 2, (long)headerFields.MemberId);
        ProtobufWriter.Field(into, 3, revision);
        ProtobufWriter.Field(into, 4, (long)headerFields.Round);
    }
}
