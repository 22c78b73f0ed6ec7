namespace Synod.Contracts.Tests;

public sealed class SplitMix64Tests
{
    [Fact]
    public void The_published_numbers_of_a_seed_come_out()
    {
        var random = new SplitMix64(1234567);
        ulong[] numbers = [random.Next(), random.Next(), random.Next(), random.Next(), random.Next()];
        Assert.Equal(
            [
                6457827717110365317, 3203168211198807973, 9817491932198370423, 4593380528125082431,
                16408922859458223821,
            ],
            numbers);
    }

    [Fact]
    public void Numbers_below_a_bound_reach_every_value_and_never_the_bound()
    {
        var random = new SplitMix64(1);
        var seen = Enumerable.Range(0, 1000).Select(_ => random.Below(7)).Distinct().Order();
        Assert.Equal(Enumerable.Range(0, 7), seen);
    }
}
