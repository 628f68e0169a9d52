FROM python:3.13-slim
WORKDIR /app
COPY requirements.txt .
RUN python3 -m pip install --no-cache-dir -r requirements.txt
COPY --chown=nobody app/ .
USER nobody
CMD ["python3", "-m", "gunicorn", "--preload", "--threads", "8", "--bind", "0.0.0.0:8000", "web:app"]
