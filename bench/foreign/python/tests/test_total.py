from shop import total


def test_total(benchmark):
    benchmark(total, 1)
