namespace Synod.Objects.FileStorage.Tests;

public sealed class ExtensionPickleTests
{
    /// <summary>{'a': 1, 'b': (None, 'a', 2.5), 'c': {'d': b'x', 'e': -70000, 'f': True}}</summary>
    private const string Recorded =
        "80037D71002858010000006171014B0158010000006271024E6801474004000000000000877103580100000063"
        + "71047D7105285801000000647106430178710758010000006571084A90EEFEFF58010000006671098875752E";

    [Fact]
    public void A_dictionary_of_Python_is_read_and_written()
    {
        Assert.True(ExtensionPickle.TryRead(Convert.FromHexString(Recorded), out var entries));
        Assert.Equal(["a", "b", "c"], entries.Select(static entry => entry.Key));
        Assert.Equal(1L, entries[0].Value);
        Assert.Equal(new object?[] { null, "a", 2.5 }, entries[1].Value);
        var inner = Assert.IsType<List<KeyValuePair<string, object?>>>(entries[2].Value);
        Assert.Equal(new object?[] { "x"u8.ToArray(), -70000L, true }, inner.Select(static entry => entry.Value));
        var written = ExtensionPickle.Write(entries);
        Assert.True(ExtensionPickle.TryRead(written, out var again));
        Assert.Equal(written, ExtensionPickle.Write(again));
        Assert.Equal(entries[1].Value, again[1].Value);
    }

    [Theory]
    [InlineData("80035D2E")] // A list.
    [InlineData("80037D58010000006163646174650A646174650A732E")] // A class.
    [InlineData("80037D4B014B02732E")] // A key that is no text.
    [InlineData("80037D71005801000000616800732E")] // A dictionary that contains itself.
    public void Other_pickles_are_refused(string pickle) =>
        Assert.False(ExtensionPickle.TryRead(Convert.FromHexString(pickle), out _));

    [Fact]
    [Trait("Category", "Slow")]
    public void Random_bytes_are_refused_or_read()
    {
        var random = new Random(1);
        var recorded = Convert.FromHexString(Recorded);
        for (var i = 0; i < 50_000; i++)
        {
            var damaged = recorded.ToArray();
            damaged[random.Next(damaged.Length)] = (byte)random.Next(256);
            if (ExtensionPickle.TryRead(damaged, out var entries))
            {
                Assert.True(ExtensionPickle.TryRead(ExtensionPickle.Write(entries), out _));
            }
        }
    }
}
