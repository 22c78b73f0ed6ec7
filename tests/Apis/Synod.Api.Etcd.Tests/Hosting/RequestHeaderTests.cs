using System.Text;
using Microsoft.AspNetCore.Http;
using Synod.Api.Etcd.Direct;
using Synod.Api.Etcd.Hosting;
using Synod.Protocol.Etcd.Http2;

namespace Synod.Api.Etcd.Tests;

public sealed class RequestHeaderTests
{
    [Theory]
    [InlineData("token")]
    [InlineData("authorization")]
    public void The_first_of_two_tokens_counts(string name)
    {
        string[] tokens = ["first", "second"];
        Assert.Equal("first", CallAdmission.TokenOf(new HeaderDictionary { [name] = tokens }, isGateway: false));
    }

    [Theory]
    [InlineData("http", true)]
    [InlineData("https", true)]
    [InlineData("http x/", false)]
    public void Only_calls_with_a_usual_scheme_can_be_direct(string scheme, bool isPlain)
    {
        var block = new PooledBuffer();
        HpackLiteral.Write(block, ":method"u8, "POST"u8);
        HpackLiteral.Write(block, ":scheme"u8, Encoding.ASCII.GetBytes(scheme));
        HpackLiteral.Write(block, "content-type"u8, "application/grpc"u8);
        var head = new RequestHead();
        head.Decode(block.Written);
        Assert.Equal(isPlain, head.IsPlainGrpc);
    }
}
