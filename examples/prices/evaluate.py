"""Prints how far the model's predictions for sales.csv are from the real prices."""

from elasticcode import File, Socket, pipeline

steps = pipeline([Socket("training.clean"), Socket("validation.cross_validate")])
print(f"mean error: {round(steps.run(File('sales.csv')), -3):,.0f}")
