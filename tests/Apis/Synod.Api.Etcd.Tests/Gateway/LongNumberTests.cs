using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Synod.Api.Etcd.Gateway;
using Synod.Protocol.Etcd;

namespace Synod.Api.Etcd.Tests.Gateway;

/// <summary>64-bit fields of JSON requests are exact, both as numbers and as strings.</summary>
public sealed class LongNumberTests
{
    private static readonly long[] s_signed =
    [
        0, 1, -1, 9007199254740993, -9007199254740993,
        long.MaxValue, long.MaxValue - 1, long.MinValue, long.MinValue + 1,
    ];

    private static readonly ulong[] s_unsigned =
        [0, 1, 9007199254740993, 1UL << 63, ulong.MaxValue - 1, ulong.MaxValue];

    [Fact]
    public void Every_64_bit_field_of_every_request_is_exact_as_number_and_as_string()
    {
        var checkedFields = 0;
        foreach (var (message, field) in RequestFields())
        {
            var values = field.FieldType switch
            {
                FieldType.Int64 => s_signed.Select(
                    value => (Json: value.ToString(CultureInfo.InvariantCulture), Value: (object)value)),
                FieldType.UInt64 => s_unsigned.Select(
                    value => (Json: value.ToString(CultureInfo.InvariantCulture), Value: (object)value)),
                _ => [],
            };
            foreach (var (json, value) in values)
            {
                foreach (var name in new[] { field.Name, field.JsonName })
                {
                    foreach (var text in new[] { json, $"\"{json}\"" })
                    {
                        var request = field.IsRepeated ? $$"""{"{{name}}":[{{text}}]}""" : $$"""{"{{name}}":{{text}}}""";
                        var parsed = Parsed(request, message);
                        var read = field.Accessor.GetValue(parsed);
                        Assert.Equal(value, field.IsRepeated ? ((System.Collections.IList)read)[0] : read);
                        checkedFields++;
                    }
                }
            }
        }
        Assert.True(checkedFields > 500, "the requests were not found");
    }

    [Theory]
    [InlineData("1e3", 1000)]
    [InlineData("1.0", 1)]
    [InlineData("-0", 0)]
    [InlineData("-2.50e1", -25)]
    [InlineData("9.007199254740993e15", 9007199254740993)]
    [InlineData("9007199254740993.000", 9007199254740993)]
    [InlineData("null", 0)]
    public void Whole_numbers_may_have_fraction_and_exponent(string number, long value)
    {
        Assert.Equal(value, Parsed<LeaseGrantRequest>($$"""{"TTL":1,"ID":{{number}}}""").ID);
    }

    [Theory]
    [InlineData("9223372036854775808")]
    [InlineData("-9223372036854775809")]
    [InlineData("\"9223372036854775808\"")]
    [InlineData("1e19")]
    [InlineData("1e400")]
    [InlineData("1.5")]
    [InlineData("9007199254740993.5")]
    [InlineData("true")]
    [InlineData("{}")]
    public void Values_that_are_no_64_bit_integers_are_refused(string number)
    {
        Assert.NotEqual("", Refusal($$"""{"ID":{{number}}}""", LeaseGrantRequest.Descriptor));
    }

    [Theory]
    [InlineData("-1")]
    [InlineData("18446744073709551616")]
    public void The_error_for_an_invalid_unsigned_number_contains_the_number(string number)
    {
        var problem = Refusal($$"""{"memberID":{{number}}}""", AlarmRequest.Descriptor);
        Assert.Contains(number, problem, StringComparison.Ordinal);
    }

    [Fact]
    public void Numbers_are_found_at_any_depth_beside_escapes_arrays_and_unknown_fields()
    {
        const string Json = """
            {"unknown":{"lease":[1,{"ID":2}]}, "comp\u0061re":[{"version":9007199254740993},{"key":"YQ==","mod_revision":9007199254740995}],
             "success":[{"requestTxn":{"success":[{"request_put":{"key":"\u0059Q==","lease":9007199254740997}},
             {"request_range":{"key":"YQ==","limit":9007199254740999,"sort_order":2}}]}}]}
            """;
        var txn = Parsed<TxnRequest>(Json);
        Assert.Equal([9007199254740993, 0], txn.Compare.Select(compare => compare.Version));
        Assert.Equal(9007199254740995, txn.Compare[1].ModRevision);
        var inner = txn.Success[0].RequestTxn.Success;
        Assert.Equal((9007199254740997, "a"), (inner[0].RequestPut.Lease, inner[0].RequestPut.Key.ToStringUtf8()));
        Assert.Equal((9007199254740999, 2), (inner[1].RequestRange.Limit, (int)inner[1].RequestRange.SortOrder));
    }

    [Fact]
    public void A_number_is_refused_for_bytes_and_strings()
    {
        Assert.NotEqual("", Refusal("""{"key":12345678901234567890}""", PutRequest.Descriptor));
        Assert.NotEqual("", Refusal("""{"peerURLs":[12345678901234567890]}""", MemberAddRequest.Descriptor));
    }

    private static IEnumerable<(MessageDescriptor Message, FieldDescriptor Field)> RequestFields() =>
        GatewayRoutes.For([]).Values.Select(route => route.Descriptor.InputType).SelectMany(Reached).Distinct()
            .SelectMany(message => message.Fields.InDeclarationOrder().Select(field => (message, field)));

    private static HashSet<MessageDescriptor> Reached(MessageDescriptor root)
    {
        var reached = new HashSet<MessageDescriptor> { root };
        var next = new Queue<MessageDescriptor>(reached);
        while (next.TryDequeue(out var message))
        {
            var messages = message.Fields.InDeclarationOrder().Where(field => field.FieldType == FieldType.Message);
            foreach (var field in messages)
            {
                if (reached.Add(field.MessageType))
                {
                    next.Enqueue(field.MessageType);
                }
            }
        }
        return reached;
    }

    private static T Parsed<T>(string json)
        where T : IMessage<T>, new() => (T)Parsed(json, new T().Descriptor);

    private static IMessage Parsed(string json, MessageDescriptor descriptor)
    {
        Assert.True(TryParse(json, descriptor, out var message, out var problem), $"{json}: {problem}");
        return descriptor.Parser.ParseFrom(message);
    }

    private static string Refusal(string json, MessageDescriptor descriptor)
    {
        Assert.False(TryParse(json, descriptor, out _, out var problem), json);
        return problem;
    }

    private static bool TryParse(string json, MessageDescriptor descriptor, out byte[] message, out string problem)
    {
        using var valid = JsonDocument.Parse(json);
        var buffer = new ReadOnlySequence<byte>(Encoding.UTF8.GetBytes(json));
        Assert.True(GatewayJson.TryTake(ref buffer, isCompleted: true, descriptor, out var value, out _));
        Assert.True(buffer.IsEmpty);
        return GatewayJson.TryParse(value, descriptor, out message, out problem);
    }
}
