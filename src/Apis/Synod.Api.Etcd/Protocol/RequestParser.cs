using Google.Protobuf;
using Synod.Api.Etcd.Hosting;

namespace Synod.Api.Etcd.Protocol;

/// <summary>Parses requests with generated code. Malformed bytes give null and a status.</summary>
internal static class RequestParser
{
    public static T? Parse<T>(MessageParser<T> parser, ReadOnlySpan<byte> message, out GrpcStatus refusal)
        where T : class, IMessage<T>
    {
        try
        {
            refusal = GrpcStatus.Ok;
            return parser.ParseFrom(message);
        }
        catch (InvalidProtocolBufferException)
        {
            refusal = EtcdErrors.Unparsable;
            return null;
        }
    }

    public static ParseRequest<T> Of<T>(MessageParser<T> parser)
        where T : class, IMessage<T> => (message, _, out refusal) => Parse(parser, message, out refusal);
}
